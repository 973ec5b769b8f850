export { sqlite } from '@holdfast/store-sqlite'
