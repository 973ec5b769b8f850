export type {
  ClusterMember,
  ClusterView,
  JoinOptions,
  LeaveOptions,
  Member,
  MemberEnd,
} from '@holdfast/join-cluster'
export { joinCluster } from '@holdfast/join-cluster'
