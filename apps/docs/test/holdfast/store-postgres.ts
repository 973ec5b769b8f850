export type { PostgresOptions, PostgresPool } from '@holdfast/store-postgres'
export { postgres } from '@holdfast/store-postgres'
