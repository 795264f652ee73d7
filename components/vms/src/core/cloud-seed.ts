/**
 * Builds the disk from which cloud-init's NoCloud data source reads: an ISO 9660 file system
 * (ECMA-119) with the label `CIDATA`.
 *
 * Each host builds its own copy, and a takeover may come between two reads of the guest. The same
 * input must therefore give the same bytes in every release.
 */

export interface CloudSeed {
  readonly name: string
  readonly mac?: string | undefined
  /** The MAC address of its card on the LAN, if it has one. */
  readonly lanMac?: string | undefined
  readonly cloudInit?: string | undefined
  readonly sshKeys?: readonly string[] | undefined
}

type Bytes = ArrayLike<number> & Iterable<number>

const SECTOR_BYTES = 2_048
const SECTOR = { volume: 16, end: 17, littlePaths: 18, bigPaths: 19, root: 20, files: 21 } as const
/** Programs that probe a disk read past the end of a very small one. */
const SPARE_SECTORS = 150
const PATH_TABLE_BYTES = 10
const [FILE, DIRECTORY] = [0, 2]
/** 1 January 2000, the date of all files. */
const DATE = [100, 1, 1, 0, 0, 0, 0]

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)
const little = (value: number, length: number): number[] =>
  Array.from({ length }, (_, at) => (value >>> (8 * at)) & 0xff)
const big = (value: number, length: number): number[] => little(value, length).toReversed()
const both = (value: number, length: number): number[] => [
  ...little(value, length),
  ...big(value, length),
]

export function buildCloudSeed(seed: CloudSeed): Uint8Array {
  const { name, mac, lanMac, cloudInit, sshKeys = [] } = seed
  // A new id makes cloud-init set up the host name, the host keys and the card again. A clone needs
  // that, and a VM that is restored under its name and address does not.
  const id = [name, ...(mac === undefined ? [] : [mac.replaceAll(':', '')])].join('-')
  const metadata = { 'instance-id': id, 'local-hostname': name, 'public-keys': sshKeys }
  // Guests show these names in lower case, and without the suffix.
  return buildIso({
    'META-DATA.;1': utf8(`${JSON.stringify(metadata)}\n`),
    ...(mac && lanMac && { 'NETWORK-CONFIG.;1': utf8(networkConfig(mac, lanMac)) }),
    'USER-DATA.;1': utf8(cloudInit ?? '#cloud-config\n{}\n'),
  })
}

/** Returns version 2 of cloud-init's network configuration. By default it sets up only one card. */
function networkConfig(mac: string, lanMac: string): string {
  const card = (macaddress: string) => ({ match: { macaddress }, dhcp4: true })
  return `${JSON.stringify({ version: 2, ethernets: { first: card(mac), lan: card(lanMac) } })}\n`
}

/** @param files - a few files, sorted by name */
function buildIso(files: Readonly<Record<string, Uint8Array>>): Uint8Array {
  const sectors = new Map<number, Bytes>()
  const directory = [...rootRecord('\0'), ...rootRecord('\u0001')]
  let next: number = SECTOR.files
  for (const [name, content] of Object.entries(files)) {
    directory.push(...record(name, { sector: next, bytes: content.length, kind: FILE }))
    sectors.set(next, content)
    next += Math.ceil(content.length / SECTOR_BYTES)
  }
  const count = next + SPARE_SECTORS
  sectors.set(SECTOR.volume, volumeDescriptor(count))
  sectors.set(SECTOR.end, [0xff, ...utf8('CD001'), 1])
  sectors.set(SECTOR.littlePaths, [1, 0, ...little(SECTOR.root, 4), ...little(1, 2)])
  sectors.set(SECTOR.bigPaths, [1, 0, ...big(SECTOR.root, 4), ...big(1, 2)])
  sectors.set(SECTOR.root, directory)
  const image = new Uint8Array(count * SECTOR_BYTES)
  for (const [sector, bytes] of sectors) image.set(bytes, sector * SECTOR_BYTES)
  return image
}

/** Builds the primary volume descriptor (section 8.4). */
function volumeDescriptor(sectorCount: number): Uint8Array {
  const bytes = new Uint8Array(SECTOR_BYTES)
  bytes.set([1, ...utf8('CD001'), 1, 0, ...utf8(' '.repeat(32) + 'CIDATA'.padEnd(32))])
  bytes.set(both(sectorCount, 4), 80)
  // It is the first volume of one.
  bytes.set([...both(1, 2), ...both(1, 2), ...both(SECTOR_BYTES, 2)], 120)
  bytes.set([...both(PATH_TABLE_BYTES, 4), ...little(SECTOR.littlePaths, 4)], 132)
  bytes.set(big(SECTOR.bigPaths, 4), 148)
  bytes.set(rootRecord('\0'), 156)
  // The further names and the four dates are unspecified. The structure has version 1.
  bytes.set([...utf8(' '.repeat(623) + `${'0'.repeat(16)}\0`.repeat(4)), 1], 190)
  return bytes
}

function rootRecord(name: string): number[] {
  return record(name, { sector: SECTOR.root, bytes: SECTOR_BYTES, kind: DIRECTORY })
}

/** Builds a directory record (section 9.1). Its length must be even. */
function record(
  name: string,
  { sector, bytes, kind }: Record<'sector' | 'bytes' | 'kind', number>,
): number[] {
  const fields = [0, ...both(sector, 4), ...both(bytes, 4), ...DATE, kind, 0, 0, ...both(1, 2)]
  fields.push(name.length, ...utf8(name), ...(name.length % 2 === 0 ? [0] : []))
  return [fields.length + 1, ...fields]
}
