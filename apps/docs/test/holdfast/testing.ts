export type { BusyOptions, TestCluster, TestProgramOptions } from '@holdfast/client/testing'
export { testCluster } from '@holdfast/client/testing'
