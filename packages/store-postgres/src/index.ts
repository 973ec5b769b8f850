/** Keeps the record of a cluster in one row of PostgreSQL. Each call is one transaction, so PgBouncer may pool by transaction. */
export type { Columns, FencedRow, Queryable } from './fenced-row.ts'
export { fencedRow, StaleTokenError } from './fenced-row.ts'
export type { PostgresOptions } from './postgres.ts'
export { postgres } from './postgres.ts'
export type { PostgresPool } from './settings.ts'
