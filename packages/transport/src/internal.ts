/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */
export { waitByTimer } from './adapter/wait.ts'
export { ByteReader } from './codec/byte-reader.ts'
export { ByteWriter } from './codec/byte-writer.ts'
export { type Codec, createCodec } from './codec/codec.ts'
export { FrameCutter, type FrameLayout } from './codec/frame-cutter.ts'
export {
  countFields,
  createItemCodec,
  type FixedForms,
  HEAD,
  type ItemCodec,
  type ItemCodecOptions,
  ifOnly,
  readItems,
} from './codec/items.ts'
export { SHARED_FRAME_BYTES } from './codec/limits.ts'
