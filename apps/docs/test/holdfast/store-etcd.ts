export { etcd } from '@holdfast/store-etcd'
