/** Checks the CPU of a guest, emulated or under KVM. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { INSTRUCTIONS } from '../../../packages/endophyte/src/core/probe/cpu-features.ts'
import { createGuardedMachine } from '../../../packages/endophyte/src/machine/guarded-machine.ts'
import { type GuestPlatform, probeQemu } from '../../../packages/endophyte/src/index.ts'
import type { Machine } from '../../../packages/endophyte/src/machine/machine.ts'

const SILENCE_MS_MAX = 300_000

/**
 * Asserts that Linux lists all instructions that the platform names, and that a program keeps its
 * AVX registers when the guest continues in another QEMU.
 *
 * @param base - as given to `writeAvxGuest`
 */
export async function assertAvx(platform: GuestPlatform, base: string): Promise<void> {
  const init = {
    ...{ ...platform, qemu: await probeQemu(), memoryBytes: 128 * 2 ** 20 },
    guest: { kernelPath: `${base}.kernel`, initrdPath: `${base}.initrd` },
    kernelArguments: readFileSync(`${base}.arguments`, 'utf8'),
  }
  await using first = createGuardedMachine(init, 'run')
  await first.start()
  const head = await first.saveHead()
  const listed = await continueUntil(first, /begins/, 1)
  const given = INSTRUCTIONS.filter((name) => platform.hardware.cpuFeatures?.includes(name))
  assert(given.includes('avx2'), 'the guest is given no AVX2')
  const missing = given.filter((name) => !listed.some((line) => line.endsWith(`has ${name}`)))
  assert.deepEqual(missing, [], `the guest lacks ${missing.join(', ')}`)

  await continueUntil(first, /counts/, 2)
  const state = await first.stopAndSaveState().state
  await using second = createGuardedMachine(init, 'wait', await first.leaveRegion())
  await second.start()
  await second.load(head, state)
  await continueUntil(second, /counts/, 3)
}

/** Resolves to the console's lines, once `count` of them match. */
async function continueUntil(machine: Machine, line: RegExp, count: number): Promise<string[]> {
  const { promise, resolve, reject } = Promise.withResolvers<string[]>()
  const seen: string[] = []
  const ended = new AbortController()
  const timer = setTimeout(() => reject(new Error(seen.join('\n'))), SILENCE_MS_MAX)
  machine.addEventListener(
    'console',
    ({ detail }) => {
      seen.push(...detail.lines.map((one) => one.trimEnd()))
      if (seen.filter((one) => line.test(one)).length >= count) resolve(seen)
      else if (seen.some((one) => one.includes('lost a lane'))) reject(new Error('a lane is lost'))
    },
    { signal: ended.signal },
  )
  try {
    return (await Promise.all([promise, machine.cont()]))[0]
  } finally {
    clearTimeout(timer)
    ended.abort()
  }
}
