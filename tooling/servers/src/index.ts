/** Real servers for tests, trials and benchmarks. They need no test runner, so the caller must stop them. */
export { hasEtcd, startEtcd } from './etcd.ts'
export { KUBERNETES_PROGRAMS, KubernetesServer } from './kubernetes.ts'
export { findProgram, serverFolder, serverUser } from './machine.ts'
export {
  hasPostgres,
  PASSWORD,
  type Postgres,
  type PostgresOptions,
  postgresProgram,
  startPostgres,
} from './postgres.ts'
export { ServerProcess } from './server-process.ts'
