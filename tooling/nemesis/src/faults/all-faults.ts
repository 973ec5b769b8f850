import { clockFaults } from './clock-faults.ts'
import { diskFaults } from './disk-faults.ts'
import type { Fault } from './fault.ts'
import { networkFaults } from './network-faults.ts'
import { operatorFaults } from './operator-faults.ts'
import { processFaults } from './process-faults.ts'

/** All faults. */
export const allFaults: readonly Fault[] = [
  ...processFaults,
  ...networkFaults,
  ...clockFaults,
  ...diskFaults,
  ...operatorFaults,
]
