export type {
  ClusterMember,
  ClusterView,
  JoinOptions,
  Member,
  MemberEnd,
} from '@holdfast/join-cluster'
export { joinCluster } from '@holdfast/join-cluster'
