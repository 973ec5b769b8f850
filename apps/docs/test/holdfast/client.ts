export { connect, counter, type Lock, LockLostError, LockTimeoutError } from '@holdfast/client'
