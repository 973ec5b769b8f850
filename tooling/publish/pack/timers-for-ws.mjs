/** In the bundled `ws`, these take the place of the globals, which a test may fake. */
export {
  clearTimeout,
  nextTick as 'process.nextTick',
  setImmediate,
  setTimeout,
} from '@holdfast/transport/timers'
