/** Follows the answer of `mayWriteFormat` from a daemon to the catalog of a guest's disk. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { offersOfFormats } from '@mycelium/component'
import { type IdleDisk, openBlankDisk } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { expect, it, onTestFinished } from 'vitest'
import {
  decodeToHost,
  encodeControl,
  type Surroundings,
} from '../../../src/host-protocol/host-wire.ts'
import { machineOf } from '../../../src/host-process/guest-role.ts'
import { NewFormats } from '../../../src/component/placement/new-formats.ts'
import { SurroundingsSurvey } from '../../../src/component/supervisor/surroundings.ts'
import { diskOf } from '../../../src/component/disks/disk-folders.ts'
import { setupOf } from '../../../src/component/supervisor/host-setup.ts'
import { IdleDisks } from '../../../src/component/disks/idle-disks.ts'
import { someVm } from '../../some-vm.ts'

const { hardware: _, ...vm } = someVm({ isStopped: true, disk: { bytes: 2 ** 20 } })
const self = vm.hosts[0] as NodeId

/** Returns a directory for disks, and a function that finds a disk's next snapshot format. */
function newPlace() {
  const diskFolder = mkdtempSync(join(tmpdir(), 'snapshot-format-'))
  onTestFinished(() => rmSync(diskFolder, { recursive: true }))
  const catalog = join(diskOf(vm, diskFolder)!.folder, 'volume/snapshots/catalog.json')
  const nextFormatOf = async (disk: IdleDisk | undefined): Promise<unknown> => {
    await disk!.volume.takeSnapshot('a')
    const { format } = JSON.parse(readFileSync(catalog, 'utf8')) as { format: unknown }
    await disk!.volume.removeSnapshot('a')
    return format
  }
  return { diskFolder, nextFormatOf }
}

/** Returns what a host process is told if these of the VM's hosts read format 2 for good. */
function surroundingsWith(readers: readonly NodeId[]): Surroundings {
  const [offer] = offersOfFormats({ 'snapshot-catalog': 2 })
  const deps = {
    links: { hosts: { listen: [], reachable: [] }, standings: [] },
    directory: { node: () => ({}), offersOf: () => readers.map((node) => ({ ...offer, node })) },
    members: () => vm.hosts.map((node) => ({ node })),
    membership: { node: self, status: () => ({}) },
    fabric: { peers: [] },
  }
  const nodes = { voters: [], authorities: [] } as never
  const formats = new NewFormats(deps as never, {} as never)
  const [found] = new SurroundingsSurvey(deps as never, { nodes, formats }).collect([vm])
  const told = decodeToHost(encodeControl({ type: 'surroundings', surroundings: found![1] }))
  return (told as { surroundings: Surroundings }).surroundings
}

it('a host process takes format 2 only while its daemon allows it', async () => {
  const { diskFolder, nextFormatOf } = newPlace()
  const image = { kernelPath: '/kernel', initrdPath: '/initrd', kernelArguments: '' }
  const setup = setupOf(vm, image, { self, certificate: '', ttlMsMin: 0, diskFolder })
  let latest = surroundingsWith([self])
  await using disk = await openBlankDisk((await machineOf(setup, '/socket', () => latest)).disk!)
  expect(await nextFormatOf(disk)).toBe(1)
  latest = surroundingsWith(vm.hosts)
  expect(await nextFormatOf(disk)).toBe(2)
  // The daemon of 0.2.0 does not send the field.
  delete latest.mayLogBlocks
  expect(await nextFormatOf(disk)).toBe(1)
})

it('a daemon asks before each snapshot of a stopped guest', async () => {
  const { diskFolder, nextFormatOf } = newPlace()
  let isAllowed = false
  await using disks = new IdleDisks(createSystemClock(), diskFolder, () => isAllowed)
  expect(await disks.use(vm, nextFormatOf, { isErased: true })).toBe(1)
  isAllowed = true
  expect(await disks.use(vm, nextFormatOf)).toBe(2)
})
