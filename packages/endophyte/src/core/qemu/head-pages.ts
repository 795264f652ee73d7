/*
 * Reads the pages of memory in the head of a migration stream (migration/ram.c in QEMU).
 *
 * The first section of `ram` lists the blocks. Each further one is: type (u8), id (u32), records,
 * footer. A record starts with the page's offset and flags (u64). Unless it continues the block of
 * the record before, the block's name follows, after its length (u8). Then comes the page, or one
 * byte for a page of zeroes.
 */
import { MigrationStreamError } from '../../errors.ts'
import { FOOTER_BYTES, indexOf, SECTION_FOOTER } from './migration-stream.ts'

const FLAG = { zero: 0x02, page: 0x08, end: 0x10, sameBlock: 0x20, flush: 0x200 } as const
const PAGE_BYTES = 4_096
const WORD_BYTES = 8
const SECTION_HEADER_BYTES = 5
/** The command `MIG_CMD_SWITCHOVER_START`, which precedes the last section from pc-q35-10.0 on. */
const SWITCHOVER = Uint8Array.of(0x08, 0, 0x0b, 0, 0)
const LIST_END = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, FLAG.end, SECTION_FOOTER)

/** The place of one page's record in a head. */
interface PageRecord {
  readonly block: string
  readonly start: number
  readonly end: number
}

/**
 * Lists the pages in the head of an x86-64 machine.
 * @throws {MigrationStreamError} `ERR_ENDOPHYTE_STREAM`
 */
function pagesIn(head: Uint8Array): readonly PageRecord[] {
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength)
  const pages: PageRecord[] = []
  let block = ''
  for (let at = indexOf(head, LIST_END, 0); at >= 0 && at + WORD_BYTES < head.length;) {
    const start = at
    const flags = view.getUint32(at + 4) % PAGE_BYTES
    at += WORD_BYTES
    if (flags === FLAG.flush) continue
    if (flags === FLAG.end && head[at] === SECTION_FOOTER) {
      if (at + FOOTER_BYTES === head.length) return pages
      at += FOOTER_BYTES
      if (SWITCHOVER.every((byte, index) => head[at + index] === byte)) at += SWITCHOVER.length
      at += SECTION_HEADER_BYTES
      continue
    }
    const kind = flags & ~FLAG.sameBlock
    if (kind !== FLAG.zero && kind !== FLAG.page) break
    if (kind === flags) {
      const nameEnd = at + 1 + view.getUint8(at)
      block = new TextDecoder().decode(head.subarray(at + 1, nameEnd))
      at = nameEnd
    }
    at += kind === FLAG.page ? PAGE_BYTES : 1
    pages.push({ block, start, end: at })
  }
  throw new MigrationStreamError('head has pages in an unknown format')
}

/** Returns a head without the pages of some blocks. Loading it leaves those blocks as they are. */
export function withoutBlocks(head: Uint8Array, names: RegExp): Uint8Array {
  const dropped = pagesIn(head).filter(({ block }) => names.test(block))
  const kept = new Uint8Array(dropped.reduce((sum, one) => sum - one.end + one.start, head.length))
  let [from, length] = [0, 0]
  for (const { start, end } of dropped) {
    kept.set(head.subarray(from, start), length)
    length += start - from
    from = end
  }
  kept.set(head.subarray(from), length)
  return kept
}
