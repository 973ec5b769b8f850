/** Keeps the record of a cluster in one row of PostgreSQL. Each call is one statement, so PgBouncer may pool by transaction. */
export type { PostgresOptions, PostgresPool } from './postgres.ts'
export { postgres } from './postgres.ts'
