/** Lets the `holdfast` command dial the members that a store lists, in place of fixed addresses and a token. */
import type { SocketTransportOptions } from '@holdfast/transport/socket-options'

type PairCredentials = Awaited<
  ReturnType<NonNullable<SocketTransportOptions['peerKeys']>['forDial']>
>

/** A member in the record of a store. */
export interface ListedMember {
  readonly node: string
  readonly address: string
  /** Derived from the member's key and the command's. Without them the usual token counts. */
  readonly pair?: PairCredentials | undefined
}

/** The key of a `MemberSource` in the options of `connect`. */
export const MEMBERS: unique symbol = Symbol('members')

/** Called before each round of dials. Never rejects. */
export type MemberSource = () => Promise<readonly ListedMember[]>

export function memberSourceOf(options: object): MemberSource | undefined {
  return (options as { readonly [MEMBERS]?: MemberSource })[MEMBERS]
}

/** The options of a transport that dials with these credentials. */
export function keyOptions(
  pair: PairCredentials,
): Pick<SocketTransportOptions, 'peerKeys' | 'hidesToken'> {
  const none = (): undefined => undefined
  const forDial = async (): Promise<PairCredentials> => pair
  const refusalOf = async (): Promise<undefined> => undefined
  // A valid certificate alone does not show that the listener is this member.
  return { peerKeys: { forDial, forListener: none, refusalOf, explain: none }, hidesToken: true }
}
