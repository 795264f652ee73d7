/** Estimates the memory that a guest needs for an in-memory root file system. */
import { concatBytes } from '@mycelium/interface/bytes'

/** Linux's page size on x86-64 and arm64. Each file takes whole pages. */
const PAGE_BYTES = 4_096
const HEAD_BYTES = 110
const MAGIC = '070701'
/** The offsets of the size fields in a header. Each has 8 hexadecimal digits. */
const FILE_BYTES_AT = 54
const NAME_BYTES_AT = 94

/** Sums the memory that the files of a cpio archive from {@link writeCpio} will use. */
export class UnpackedSize {
  #head: Uint8Array = new Uint8Array()
  /** The bytes of name, content and padding that remain before the next header. */
  #skip = 0
  #bytes = 0
  /** True if this is not such an archive, or if another archive follows it. */
  #isUnknown = false

  push(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length && !this.#isUnknown;) {
      if (this.#skip > 0) {
        const skipped = Math.min(this.#skip, chunk.length - at)
        this.#skip -= skipped
        at += skipped
        continue
      }
      const part = chunk.subarray(at, at + HEAD_BYTES - this.#head.length)
      at += part.length
      const head = concatBytes([this.#head, part])
      this.#head = head
      if (head.length === HEAD_BYTES) this.#read(String.fromCharCode(...head))
    }
  }

  /** The total, or undefined if the archive could not be read. */
  get bytes(): number | undefined {
    return this.#isUnknown ? undefined : this.#bytes
  }

  #read(head: string): void {
    const numberAt = (at: number): number => Number.parseInt(head.slice(at, at + 8), 16)
    const [fileBytes, nameBytes] = [numberAt(FILE_BYTES_AT), numberAt(NAME_BYTES_AT)]
    this.#head = new Uint8Array()
    this.#isUnknown = !head.startsWith(MAGIC) || Number.isNaN(fileBytes + nameBytes)
    this.#bytes += Math.ceil(fileBytes / PAGE_BYTES) * PAGE_BYTES
    this.#skip = align(HEAD_BYTES + nameBytes) - HEAD_BYTES + align(fileBytes)
  }
}

function align(bytes: number): number {
  return Math.ceil(bytes / 4) * 4
}

/** The memory that the smallest guest kernel reserves. Debian 12's reserves 42 MiB. */
const KERNEL_BYTES = 40 * 2 ** 20
/** The share of memory that remains after the kernel's page bookkeeping. */
const USABLE_SHARE = 0.983

/**
 * Returns the minimum memory in which the files fit. The kernel gives them half of the memory that
 * is free at boot, which excludes the archive itself. A guest may still start with slightly less,
 * but never with much less.
 */
export function leastMemoryBytes(unpackedBytes: number, archiveBytes: number): number {
  return (2 * unpackedBytes + archiveBytes + KERNEL_BYTES) / USABLE_SHARE
}
