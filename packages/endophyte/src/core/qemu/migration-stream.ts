import { MigrationStreamError } from '../../errors.ts'

/*
 * QEMU's migration stream (QEMU, docs/devel/migration and migration/savevm.c):
 *   header   'QEVM', version 3 (u32); all numbers big-endian
 *   sections each: type (u8), id (u32), and for START and FULL: length of the name (u8), name,
 *            instance (u32), version (u32); then the section's own data, which only its device can
 *            measure; then a footer: 0x7e, id (u32)
 *   configuration, the first if it is there: 0x07, length of the machine's name (u32), the name
 *   subsections, inside of that data, of what a device has only at times: 0x05, length of the name
 *            (u8), name with a slash, version (u32)
 *   end      0x00
 *
 * A state saved by xen-save-devices-state is header, device sections, end. An ordinary migration
 * has, between header and device sections, the configuration of the machine and its RAM. The head
 * is that: everything before the first device section. Head and the sections of a later state make
 * a stream that an ordinary incoming migration loads.
 */

const MAGIC = 0x5145_564d
const VERSION = 3
const HEADER_BYTES = 8
const SECTION_FULL = 0x04
const CONFIGURATION = 0x07
/** The limit on a machine type's name. Real names have about 20 characters. */
const NAME_BYTES_MAX = 255
const SUBSECTION = 0x05
export const SECTION_FOOTER = 0x7e
export const FOOTER_BYTES = 5
const END = 0x00
const SLASH = 0x2f
const decoder = new TextDecoder()

/**
 * The limit on a head. A q35 machine without disks had 288 KB. Far more means that RAM was sent.
 */
export const HEAD_BYTES_MAX = 16_777_216
/** The limit on a device state. That machine had 33 KB, and up to 170 KB with default devices. */
export const STATE_BYTES_MAX = 16_777_216

/**
 * Extracts the head from an ordinary migration stream.
 *
 * @param migration - the whole stream, taken with `x-ignore-shared`
 * @param state - any device state of the same machine
 * @returns a view of `migration`
 * @throws {MigrationStreamError} `ERR_ENDOPHYTE_STREAM` if either is malformed, or if they are from
 * different machines
 */
export function cutHead(migration: Uint8Array, state: Uint8Array): Uint8Array {
  checkHeader(migration, 'migration')
  if (migration.length > HEAD_BYTES_MAX) {
    throw new MigrationStreamError(
      `migration has ${migration.length} bytes, more than ` +
        `${HEAD_BYTES_MAX}: guest memory must be in it`,
    )
  }
  const section = firstSection(state)
  const cuts: number[] = []
  for (
    let at = indexOf(migration, section, HEADER_BYTES);
    at >= 0;
    at = indexOf(migration, section, at + 1)
  ) {
    // Page data may look like the section. The real one follows the footer of another section.
    if (migration[at - FOOTER_BYTES] === SECTION_FOOTER) cuts.push(at)
  }
  const [cut, other] = cuts
  if (cut === undefined) {
    throw new MigrationStreamError('migration has no section that begins as the device state does')
  }
  if (other !== undefined) {
    throw new MigrationStreamError('migration has several places where the device state may begin')
  }
  return migration.subarray(0, cut)
}

/**
 * Joins a head and a device state into a stream that a waiting QEMU can load.
 *
 * @param head - the result of {@link cutHead}
 * @param state - the device state from which the same machine should continue
 * @returns a new array
 * @throws {MigrationStreamError} `ERR_ENDOPHYTE_STREAM`
 */
export function joinStream(head: Uint8Array, state: Uint8Array): Uint8Array {
  checkHeader(head, 'head')
  if (head.length > HEAD_BYTES_MAX || head[head.length - FOOTER_BYTES] !== SECTION_FOOTER) {
    throw new MigrationStreamError('head does not end with the footer of a section')
  }
  checkState(state)
  const stream = new Uint8Array(head.length + state.length - HEADER_BYTES)
  stream.set(head)
  stream.set(state.subarray(HEADER_BYTES), head.length)
  return stream
}

/**
 * Reads the machine type, such as `pc-q35-7.2`, from the configuration section of a head.
 *
 * @throws {MigrationStreamError} `ERR_ENDOPHYTE_STREAM`
 */
export function machineTypeIn(head: Uint8Array): string {
  checkHeader(head, 'head')
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength)
  const start = HEADER_BYTES + 5
  const length = start <= head.length ? view.getUint32(HEADER_BYTES + 1) : 0
  const name = head.subarray(start, start + length)
  const isWhole = length > 0 && length <= NAME_BYTES_MAX && name.length === length
  if (head[HEADER_BYTES] !== CONFIGURATION || !isWhole) {
    throw new MigrationStreamError('head does not name its machine')
  }
  return decoder.decode(name)
}

/**
 * Lists the sections and subsections of a device state by name and version. They are recognised by
 * their first bytes, so a device's own data may add a false entry.
 */
export function partsOf(state: Uint8Array): readonly string[] {
  const parts: string[] = []
  const view = new DataView(state.buffer, state.byteOffset, state.byteLength)
  for (let at = HEADER_BYTES; at < state.length; at++) {
    const type = state[at]
    const isSection = type === SECTION_FULL && isAfterSection(state, at)
    if (!isSection && type !== SUBSECTION) continue
    const from = at + (isSection ? 6 : 2)
    const end = from + (state[from - 1] ?? 0)
    const versionAt = end + (isSection ? 4 : 0)
    if (end === from || versionAt + 4 > state.length) continue
    const name = state.subarray(from, end)
    if (!(isSection || name.includes(SLASH)) || !name.every(isPrintable)) continue
    parts.push(`${decoder.decode(name)} ${view.getUint32(versionAt)}`)
  }
  return parts
}

function isAfterSection(state: Uint8Array, at: number): boolean {
  return at === HEADER_BYTES || state[at - FOOTER_BYTES] === SECTION_FOOTER
}

const isPrintable = (byte: number): boolean => byte > 0x20 && byte < 0x7f

/** Returns the header of the first device section: type, id, name, instance and version. */
function firstSection(state: Uint8Array): Uint8Array {
  checkState(state)
  const nameLength = state[HEADER_BYTES + 5] ?? 0
  const end = HEADER_BYTES + 6 + nameLength + 8
  if (state[HEADER_BYTES] !== SECTION_FULL || nameLength === 0 || end > state.length) {
    throw new MigrationStreamError('state does not begin with a device section')
  }
  return state.subarray(HEADER_BYTES, end)
}

function checkState(state: Uint8Array): void {
  checkHeader(state, 'state')
  if (state.length > STATE_BYTES_MAX) {
    throw new MigrationStreamError(`state has ${state.length} bytes, more than ${STATE_BYTES_MAX}`)
  }
  if (state.at(-1) !== END || state.at(-1 - FOOTER_BYTES) !== SECTION_FOOTER) {
    throw new MigrationStreamError('state is cut off')
  }
}

function checkHeader(stream: Uint8Array, name: string): void {
  if (stream.length < HEADER_BYTES) throw new MigrationStreamError(`${name} is cut off`)
  const view = new DataView(stream.buffer, stream.byteOffset, HEADER_BYTES)
  if (view.getUint32(0) !== MAGIC) {
    throw new MigrationStreamError(`${name} does not begin with 'QEVM'`)
  }
  const version = view.getUint32(4)
  if (version !== VERSION) {
    throw new MigrationStreamError(`${name} has version ${version}, not ${VERSION}`)
  }
}

/** Returns the first place of `wanted` at or after `from`, or -1. */
export function indexOf(stream: Uint8Array, wanted: Uint8Array, from: number): number {
  const first = wanted[0] ?? 0
  for (let at = stream.indexOf(first, from); at >= 0; at = stream.indexOf(first, at + 1)) {
    if (wanted.every((byte, index) => stream[at + index] === byte)) return at
  }
  return -1
}
