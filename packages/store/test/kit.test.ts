import { describeStore } from '@holdfast/store/conformance'
import { inMemory } from '../examples/in-memory.ts'

const records = new Map()
describeStore('the example', { open: () => inMemory(records) })
