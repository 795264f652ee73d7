/** Keeps the formats that package.json declares equal to what the sources can write. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readSources } from '@mycelium/test-support/package-paths'
import { root } from '@mycelium/test-support/system'
import { expect, it, onTestFinished } from 'vitest'
import { readFormats } from '@mycelium/management/releases'
import { PACKAGE_URL } from '../../src/version.ts'

const SOURCES = readSources()
const { storedFormats: STORED, laterFormats: LATER } = JSON.parse(
  readFileSync(new URL('package.json', PACKAGE_URL), 'utf8'),
) as Readonly<Record<'storedFormats' | 'laterFormats', Readonly<Record<string, number>>>>

/** The file that numbers each format. */
const NUMBERED = {
  'access-accounts': 'access/src/component/accounts-schema.ts',
  'access-record': 'access/src/component/store.ts',
  'audit-log': 'identity/src/core/audit-codec.ts',
  'backup-manifest': 'backup/src/component/manifest.ts',
  'backup-record': 'backup/src/component/store.ts',
  'backup-repository': 'backup/src/master-key.ts',
  'bridge-record': 'bridge/src/component/store.ts',
  'ceph-record': 'ceph/src/component/store.ts',
  'discovery-record': 'spores/src/discovery/signed-json.ts',
  'domain-record': 'https/src/component/store.ts',
  'edge-identity': 'lan/src/component/edge/identity.ts',
  'edge-record': 'lan/src/component/edge/store.ts',
  'identity-log': 'identity/src/disk/frame-log.ts',
  'image-store': 'images/src/core/store-manifest.ts',
  'key-file': 'identity/src/key-file.ts',
  'lan-plan': 'lan/src/component/lan/store.ts',
  'lease-log': 'lease/src/lease-log.ts',
  'namespace-record': 'component/src/records/namespaces.ts',
  'networks-record': 'names/src/component/store.ts',
  'page-record': 'page/src/component/store.ts',
  'pod-network': 'cni/src/saved-state.ts',
  'process-log': 'processes/src/core/stored-format.ts',
  'process-record': 'processes/src/component/store.ts',
  'process-snapshot': 'processes/src/program/snapshot-format.ts',
  'project-record': 'compose/src/component/store.ts',
  'raft-log': 'raft/src/core/file-headers.ts',
  'replica-header': 'storage/src/replica/replica-folder.ts',
  'sealed-secret': 'identity/src/sealed.ts',
  'share-record': 'compose/src/component/shares/store.ts',
  'signed-archive': 'component/src/signed/manifest.ts',
  'site-record': 'compose/src/component/site-store.ts',
  'snapshot-catalog': 'volume/src/snapshots/catalog.ts',
  'ssh-record': 'ssh/src/component/store.ts',
  'state-snapshot': 'spores/src/core/state/primary-snapshot.ts',
  'task-grant': 'tasks/src/component/store.ts',
  'vm-costs': 'vms/src/component/costs/store.ts',
  'vm-definition': 'vms/src/component/definition.ts',
  'vm-disk-state': 'endophyte/src/core/disk/disk-state.ts',
  'vm-record': 'endophyte/src/core/vm-record.ts',
  'volume-definition': 'storage/src/component/definitions/definition.ts',
  'volume-header': 'volume/src/volume-header.ts',
  'volume-record': 'storage/src/core/record.ts',
  'vote-journal': 'consensus/src/journal.ts',
  'vpn-record': 'vpn/src/component/store.ts',
}
/** The entries of logs have no version, but only gain kinds. So their number serves as one. */
const COUNTED = {
  'decision-kinds': ['consensus/src/component/proposal.ts', 'export type Motion ='],
  'fact-kinds': ['identity/src/core/facts.ts', 'const KINDS ='],
  'key-space-changes': ['spores/src/core/spaces/model.ts', 'export type SpaceChange ='],
  'state-commands': ['spores/src/core/protocol/model.ts', 'export type Command ='],
  'state-operations': ['spores/src/core/protocol/model.ts', 'export type Operation ='],
} as const
/** These add only values that an earlier release would misread, and have no number in the data. */
const UNNUMBERED = { 'vm-cold-ceiling': 1, 'vm-cpu': 1 }
/** These number protocols, caches that are rebuilt, and files that no daemon reads. */
const NOT_STORED = [
  /wire\.ts$|^(ram|rhizomorph)\//,
  /^endophyte\/src\/(machine\/guard|core\/qemu\/migration-stream)\.ts$/,
  /^images\/src\/(compose|guest)\//,
  /^spores\/src\/core\/state\/extensions-snapshot\.ts$/,
  /^identity\/src\/backup\.ts$/,
  /^vms\/src\/core\/cloud-seed\.ts$/,
]
/** The ways in which the sources give a version. `VERSION_AT` is an offset. */
const MARKS = [
  /const (?:VERSION|FORMAT)(?:_(?!AT\b)\w+)? = (\d+)/g,
  /\b(?:version|format)(?::| =) z\.literal\(\[?([\d,\s]+)/g,
  /stringify\(\{\s+version: (\d+)/g,
  /'MYCELAU(\d)'/g,
]
const QUESTION = /\bmayWriteFormat\([^')]+'([\w-]+)',\s+(\d+)/g

const sourceOf = (path: string): string => SOURCES.get(path) ?? expect.fail(`${path} is missing`)

function newestIn(path: string): number {
  const source = sourceOf(path)
  const marks = MARKS.flatMap((mark) => [...source.matchAll(mark)])
  return Math.max(0, ...marks.flatMap(([, list = '']) => list.split(',').map(Number)))
}

/**
 * Counts the members of a union or a list, each of which begins a line. `StoreCommand` and
 * `StoreOperation` do not count: only a member of `openStore` writes them, and no daemon.
 */
function kindsIn([path, start]: readonly [string, string]): number {
  const [declaration] = sourceOf(path).split(start)[1]?.split('\n\n') ?? []
  return declaration?.match(/^ {2}['|](?! Store)/gm)?.length ?? 0
}

// The daemons of that release refuse an upgrade or its undo if these numbers differ from theirs.
it('keeps storedFormats as in 1b4e6eed, so that a new version goes into laterFormats', async () => {
  const released = readFileSync(join(root, 'released/1b4e6eed/formats.json'), 'utf8')
  expect(await readFormats(PACKAGE_URL)).toEqual(JSON.parse(released))
})

it('asks mayWriteFormat for each later version, and for no other', () => {
  const later = Object.entries(LATER).flatMap(([name, newest]) => {
    const count = newest - (STORED[name] ?? 0)
    expect(count, name).toBeGreaterThan(0)
    return Array.from({ length: count }, (_, index) => `${name} ${newest - index}`)
  })
  const asked = [...SOURCES.keys()].flatMap((path) =>
    [...sourceOf(path).matchAll(QUESTION)].map(([, name, version]) => `${name} ${version}`),
  )
  expect(new Set(asked)).toEqual(new Set(later))
})

it('declares the newest version of each stored format', () => {
  expect({ ...STORED, ...LATER }).toEqual(
    Object.fromEntries([
      ...Object.entries(NUMBERED).map(([name, path]) => [name, newestIn(path)]),
      ...Object.entries(COUNTED).map(([name, place]) => [name, kindsIn(place)]),
      ...Object.entries(UNNUMBERED),
    ]),
  )
})

it('knows every file that numbers a format', () => {
  const found = [...SOURCES.keys()].filter(
    (path) => !NOT_STORED.some((pattern) => pattern.test(path)) && newestIn(path) > 0,
  )
  expect(found.sort()).toEqual(Object.values(NUMBERED).sort())
})

it('reads the formats of a program that is installed as a link', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-formats-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const script = join(folder, 'mycelium')
  symlinkSync(join(root, 'packages/node/src/bin.ts'), script)
  expect(await readFormats({ node: process.execPath, script })).toEqual(
    await readFormats(PACKAGE_URL),
  )
})
