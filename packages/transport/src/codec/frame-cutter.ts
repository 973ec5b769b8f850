import { invariant } from '@holdfast/primitives/internal'
import { ByteWriter } from './byte-writer.ts'
import { SHARED_FRAME_BYTES } from './limits.ts'

/** The layout of one kind of frame: a header, then items. */
export interface FrameLayout<Item> {
  readonly frameBytesMax: number
  /** The most items in one frame. */
  readonly itemsMax: number
  /** Writes the frame header. */
  begin(to: ByteWriter): void
  /** Writes an item. Called again for an item that did not fit, which goes into the next frame. */
  write(to: ByteWriter, item: Item, isOther: boolean): void
}

const writer = new ByteWriter()

/** Writes the items of one turn, and cuts them into frames. */
export class FrameCutter<Item> {
  readonly #layout: FrameLayout<Item>
  readonly #frames: Uint8Array[] = []
  #items = 0

  constructor(layout: FrameLayout<Item>) {
    this.#layout = layout
  }

  /**
   * Adds an item. `isOther`: see `HEAD`. `false`: the item is longer than a frame. It gets a frame of its own,
   * which is over the limit, so no channel takes it.
   */
  add(item: Item, isOther = false): boolean {
    const { frameBytesMax, itemsMax } = this.#layout
    if (this.#items === itemsMax) this.#cut()
    if (this.#items === 0) this.#begin()
    const start = writer.length
    this.#layout.write(writer, item, isOther)
    if (writer.refused) invariant(false, 'what stands around an item can be written')
    const { length } = writer
    const fits = length <= frameBytesMax
    const isLong = !fits || length > SHARED_FRAME_BYTES
    if (isLong && this.#items > 0) {
      writer.takeBack(start)
      this.#cut()
      return this.add(item, isOther)
    }
    this.#items += 1
    if (isLong) this.#cut()
    return fits
  }

  /**
   * Returns the frames, in order. With `atLeastOne` there is a frame even without items, because its header
   * carries information.
   */
  end(atLeastOne = false): readonly Uint8Array[] {
    if (this.#items > 0) this.#cut()
    if (atLeastOne && this.#frames.length === 0) {
      this.#begin()
      this.#cut()
    }
    return this.#frames
  }

  #begin(): void {
    writer.begin()
    this.#layout.begin(writer)
  }

  #cut(): void {
    this.#frames.push(writer.end())
    this.#items = 0
  }
}
