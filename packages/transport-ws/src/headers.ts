/**
 * The headers in which a dialer and a listener prove that they know the token.
 *
 *     dialer    GET /  Authorization: Holdfast
 *     listener  401    WWW-Authenticate: Holdfast CHALLENGE
 *     dialer    upgrade, Authorization: Holdfast NONCE PROOF CHALLENGE
 *     listener  101    Holdfast-Proof: PROOF
 */
export const PROOF_HEADER = 'Holdfast-Proof'

/** The header of the upgrade's response that has a digest of the socket as the listener sees it. */
export const ENDS_HEADER = 'Holdfast-Ends'
