/** Replicates a guest that keeps reporting free pages, and compares its memory page by page. */
import assert from 'node:assert/strict'
import { fstatSync, statSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { cpuModelOf } from '../../../packages/endophyte/src/core/qemu/qemu-probe.ts'
import { createGuardedMachine } from '../../../packages/endophyte/src/machine/guarded-machine.ts'
import { probeQemu } from '../../../packages/endophyte/src/index.ts'
import { createMemoryChannelPair } from '../../../packages/interface/src/testing.ts'
import {
  createPrimary,
  createRegion,
  createStandby,
  type TrackerTierName,
} from '../../../packages/ram/src/index.ts'
import type { System } from '../systems.ts'
import { check } from './check.ts'

const MEBIBYTE = 2 ** 20
const MEMORY_BYTES = 64 * MEBIBYTE
const CHECKPOINTS_MAX = 300

export async function tryFreePages({ rootTiers }: System): Promise<void> {
  for (const tier of rootTiers) {
    await check(`with the tier ${tier}, memory is equal while free pages return`, () =>
      replicateReporter(tier),
    )
  }
}

/** Resolves once the standby has had the guest's ballast of 12 MiB, and has freed it again. */
async function replicateReporter(tier: TrackerTierName): Promise<void> {
  const [accelerator, kernel] = ['kvm', '/opt/page-reporter'] as const
  const qemu = await probeQemu()
  const { architecture, machineType } = qemu
  const cpuModel = cpuModelOf(architecture, accelerator)
  const hardware = { architecture, machineType, cpuModel, deviceVersion: 2 } as const
  const guest = { kernelPath: kernel, initrdPath: kernel }
  const localDisks = [{ path: '/opt/mapped-disk', mappedBytes: statSync('/opt/mapped-disk').size }]
  const init = { qemu, accelerator, hardware, guest, kernelArguments: '', localDisks }
  await using machine = createGuardedMachine({ ...init, memoryBytes: MEMORY_BYTES }, 'run')
  let line = ''
  machine.addEventListener('console', ({ detail }) => (line = detail.lines.at(-1) ?? line))
  await machine.start()
  assert(machine.writer)
  using region = createRegion({ bytes: MEMORY_BYTES })
  await using standby = createStandby({ region })
  await using primary = createPrimary({ region: machine.region }, { tier, writer: machine.writer })
  await primary.start()
  const { opener, acceptor } = createMemoryChannelPair({ bufferBytesMax: 32 * MEBIBYTE })
  primary.attach(opener)
  await standby.attach(acceptor)
  let wasFull = false
  for (let count = 0; count < CHECKPOINTS_MAX; count++) {
    await machine.cont()
    await setTimeout(10)
    const epoch = await primary.beginEpoch()
    await epoch.precopy()
    await machine.stopAndSaveState().state
    await epoch.capture()
    await epoch.hash()
    const { by, mismatchPages } = await (await epoch.seal()).acknowledged
    if (by.length === 0) continue
    assert.equal(mismatchPages, 0)
    const bytes = fstatSync(region.fd).blocks * 512
    if (wasFull && bytes < 6 * MEBIBYTE) return assert.match(line, / err 0 /)
    wasFull ||= bytes > 12 * MEBIBYTE
  }
  const fault = wasFull ? 'has freed no memory' : 'has got no ballast'
  assert.fail(`the standby ${fault}; the guest's last line is "${line}"`)
}
