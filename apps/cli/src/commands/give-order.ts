import { CallRefusedError, type Cluster } from '@holdfast/client'
import { usageError } from '../exit-code.ts'
import { assertActing } from './trouble.ts'

/** Gives an order to the cluster. When a cluster without any trouble refuses it, the order is wrong. */
export async function giveOrder(cluster: Cluster, order: string): Promise<void> {
  try {
    await cluster.order(order)
  } catch (error) {
    if (!CallRefusedError.is(error)) throw error
    await assertActing(cluster, error.message)
    throw usageError(error.message, { cause: error })
  }
}
