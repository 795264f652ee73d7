/** The error class that a caller wants thrown for unreadable input. */
export type Refusal = new (why: string) => Error

/**
 * A bitmap over the parts of a disk, such as those that were written. All parts but the last have
 * the same length.
 */
export class DiskMap {
  readonly #sizeBytes: number
  readonly #partBytes: number
  readonly #bits: Uint8Array
  #count = 0

  constructor(sizeBytes: number, partBytes: number) {
    this.#sizeBytes = sizeBytes
    this.#partBytes = partBytes
    this.#bits = new Uint8Array(Math.ceil(this.partsMax / 8))
  }

  /** Returns a map that contains every part of the disk. */
  static full(sizeBytes: number, partBytes: number): DiskMap {
    const map = new DiskMap(sizeBytes, partBytes)
    map.add(0, sizeBytes)
    return map
  }

  /**
   * Decodes the value of {@link bytes}.
   *
   * @throws a `Refused` if the map belongs to a disk of another size
   */
  static decode(
    bytes: Uint8Array,
    sizeBytes: number,
    partBytes: number,
    Refused: Refusal,
  ): DiskMap {
    const map = new DiskMap(sizeBytes, partBytes)
    const last = bytes.at(-1) ?? 0
    const unused = map.#bits.length * 8 - map.partsMax
    if (bytes.length !== map.#bits.length || last >>> (8 - unused) !== 0) {
      throw new Refused(`a map of ${bytes.length} bytes is not one of this disk`)
    }
    for (let part = 0; part < map.partsMax; part++) {
      if (((bytes[part >>> 3] ?? 0) & (1 << (part & 7))) !== 0) map.#put(part)
    }
    return map
  }

  /** The number of parts of the disk. */
  get partsMax(): number {
    return Math.ceil(this.#sizeBytes / this.#partBytes)
  }

  /** The number of parts in the map. */
  get count(): number {
    return this.#count
  }

  /** One bit for each part, starting at the lowest bit of the first byte. Do not modify it. */
  get bytes(): Uint8Array {
    return this.#bits
  }

  has(part: number): boolean {
    return ((this.#bits[part >>> 3] ?? 0) & (1 << (part & 7))) !== 0
  }

  /** Adds every part that overlaps this range. */
  add(offset: number, length: number): void {
    const end = (offset + length) / this.#partBytes
    for (let part = Math.floor(offset / this.#partBytes); part < end; part++) this.#put(part)
  }

  /** Returns whether the map contains every part that overlaps this range. */
  covers(offset: number, length: number): boolean {
    const end = (offset + length) / this.#partBytes
    for (let part = Math.floor(offset / this.#partBytes); part < end; part++) {
      if (!this.has(part)) return false
    }
    return true
  }

  /** Keeps only the parts that are also in the other map. */
  keep(other: DiskMap): void {
    for (const part of this) if (!other.has(part)) this.#drop(part)
  }

  addAll(other: DiskMap): void {
    for (const part of other) this.#put(part)
  }

  /** Yields the parts in ascending order, including higher ones that are added meanwhile. */
  *[Symbol.iterator](): Generator<number, void, undefined> {
    for (let byte = 0; byte < this.#bits.length; byte++) {
      if (this.#bits[byte] === 0) continue
      for (let part = byte * 8; part < byte * 8 + 8; part++) if (this.has(part)) yield part
    }
  }

  /** Iterates over the parts, and removes each before yielding it. */
  *drain(): Generator<number, void, undefined> {
    for (const part of this) {
      this.#drop(part)
      yield part
    }
  }

  #put(part: number): void {
    if (this.has(part)) return
    this.#bits[part >>> 3] = (this.#bits[part >>> 3] ?? 0) | (1 << (part & 7))
    this.#count++
  }

  #drop(part: number): void {
    if (!this.has(part)) return
    this.#bits[part >>> 3] = (this.#bits[part >>> 3] ?? 0) & ~(1 << (part & 7))
    this.#count--
  }
}
