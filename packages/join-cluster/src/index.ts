/** Membership without locks, in one call: agreed views of the living processes, and a lease to act on them. */
export type { Member, MemberEnd } from './member.ts'
export { joinCluster } from './member.ts'
export type { JoinOptions, LeaveOptions } from './options.ts'
export type { ClusterMember, ClusterView } from './view.ts'
