const ID_BYTES = 32
const FIELDS = 4
const INITIAL_COUNT = 64

/** Where a blob is stored. */
export interface BlobLocation {
  /** The id of its pack. */
  readonly pack: string
  readonly offset: number
  /** Its length in the pack. */
  readonly length: number
  /** Its length before compression, or 0 if it is not compressed. */
  readonly uncompressedLength: number
}

/**
 * The known blobs of one type, numbered from 0. It is a hash table in typed arrays, because a TiB
 * has two million blobs, and a `Map` of objects would take several times the memory.
 */
export class BlobTable {
  readonly #packs: string[] = []
  #ids = Buffer.alloc(INITIAL_COUNT * ID_BYTES)
  #fields = new Uint32Array(INITIAL_COUNT * FIELDS)
  /** Each blob's number plus 1, by open addressing. At least half of the buckets are 0. */
  #buckets = new Uint32Array(2 * INITIAL_COUNT)
  #count = 0

  /** Returns the number of the blob with this SHA-256. */
  find(id: Buffer): number | undefined {
    const entry = this.#buckets[this.#bucketOf(id)] ?? 0
    return entry === 0 ? undefined : entry - 1
  }

  /** Adds a blob unless it is known, and returns its number. */
  add(id: Buffer, { pack, offset, length, uncompressedLength }: BlobLocation): number {
    const known = this.find(id)
    if (known !== undefined) return known
    if (2 * this.#count === this.#buckets.length) this.#grow()
    if (this.#packs.at(-1) !== pack) this.#packs.push(pack)
    const blob = this.#count++
    this.#ids.set(id, blob * ID_BYTES)
    this.#fields.set([this.#packs.length - 1, offset, length, uncompressedLength], blob * FIELDS)
    this.#buckets[this.#bucketOf(id)] = blob + 1
    return blob
  }

  idOf(blob: number): Buffer {
    return this.#ids.subarray(blob * ID_BYTES, (blob + 1) * ID_BYTES)
  }

  locationOf(blob: number): BlobLocation {
    const field = (index: number): number => this.#fields[blob * FIELDS + index] ?? 0
    const pack = this.#packs[field(0)] ?? ''
    return { pack, offset: field(1), length: field(2), uncompressedLength: field(3) }
  }

  /** Returns the bucket that has the id, or the empty one in which it belongs. */
  #bucketOf(id: Buffer): number {
    const mask = this.#buckets.length - 1
    for (let bucket = id.readUInt32LE() & mask; ; bucket = (bucket + 1) & mask) {
      const end = (this.#buckets[bucket] ?? 0) * ID_BYTES
      if (end === 0 || id.compare(this.#ids, end - ID_BYTES, end) === 0) return bucket
    }
  }

  #grow(): void {
    const fields = new Uint32Array(2 * this.#fields.length)
    fields.set(this.#fields)
    this.#fields = fields
    this.#ids = Buffer.concat([this.#ids], 2 * this.#ids.length)
    this.#buckets = new Uint32Array(2 * this.#buckets.length)
    for (let blob = 0; blob < this.#count; blob++)
      this.#buckets[this.#bucketOf(this.idOf(blob))] = blob + 1
  }
}
