export type {
  Columns,
  FencedRow,
  PostgresOptions,
  PostgresPool,
  Queryable,
} from '@holdfast/store-postgres'
export { fencedRow, postgres, StaleTokenError } from '@holdfast/store-postgres'
