/** The class of error by which a caller refuses what it cannot read. */
export type Refusal = new (why: string) => Error

/** Parts of a disk, all of one length but for the last: those that were written to, say. */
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

  /** With every part of the disk. */
  static full(sizeBytes: number, partBytes: number): DiskMap {
    const map = new DiskMap(sizeBytes, partBytes)
    map.add(0, sizeBytes)
    return map
  }

  /**
   * Takes what {@link bytes} gave.
   *
   * @throws a `Refused`: it is of another disk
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

  /** Of the disk. */
  get partsMax(): number {
    return Math.ceil(this.#sizeBytes / this.#partBytes)
  }

  /** Parts that are in it. */
  get count(): number {
    return this.#count
  }

  /** A bit for each part of the disk, from the lowest of the first byte on. Not to be changed. */
  get bytes(): Uint8Array {
    return this.#bits
  }

  has(part: number): boolean {
    return ((this.#bits[part >>> 3] ?? 0) & (1 << (part & 7))) !== 0
  }

  /** Every part in which some of this range lies. */
  add(offset: number, length: number): void {
    const end = (offset + length) / this.#partBytes
    for (let part = Math.floor(offset / this.#partBytes); part < end; part++) this.#put(part)
  }

  /** @returns whether all of the range lies in parts that are in it */
  covers(offset: number, length: number): boolean {
    const end = (offset + length) / this.#partBytes
    for (let part = Math.floor(offset / this.#partBytes); part < end; part++) {
      if (!this.has(part)) return false
    }
    return true
  }

  /** Keeps those that are in the other map too. */
  keep(other: DiskMap): void {
    for (const part of this) if (!other.has(part)) this.#drop(part)
  }

  addAll(other: DiskMap): void {
    for (const part of other) this.#put(part)
  }

  /** Ascending. Those that are added meanwhile behind the last one come too. */
  *[Symbol.iterator](): Generator<number, void, undefined> {
    for (let byte = 0; byte < this.#bits.length; byte++) {
      if (this.#bits[byte] === 0) continue
      for (let part = byte * 8; part < byte * 8 + 8; part++) if (this.has(part)) yield part
    }
  }

  /** As when it is iterated; takes each out before it comes. */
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
