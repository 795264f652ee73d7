import { chmod, mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { probeQemu, probeTiers } from '@mycelium/endophyte'
import { prepareGuestImage } from '@mycelium/images'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished, vi } from 'vitest'
import { abilitiesIn } from '../../../src/component/offer/abilities.ts'
import { Hosting } from '../../../src/component/offer/hosting.ts'

const PATIENCE = { timeout: 60_000, interval: 20 }

/** Starts a host with its own KVM device, and a QEMU that refuses KVM and counts the attempts. */
async function startHost() {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  const { binary, architecture } = await probeQemu()
  const script = `#!/bin/sh
case "$*" in *'-accel kvm'*) echo >>${folder}/tries; exit 1 ;; esac
exec ${binary} "$@"
`
  await writeFile(join(folder, `qemu-system-${architecture}`), script, { mode: 0o755 })
  await writeFile(join(folder, 'tries'), '')
  await chmod(folder, 0o755)
  vi.stubEnv('PATH', `${folder}:${process.env['PATH']}`)
  const clock = createVirtualClock()
  const logged: string[] = []
  const device = join(folder, 'kvm')
  const hosting = new Hosting(
    { clock, logger: { log: (_, text) => void logged.push(text) } },
    device,
  )
  onTestFinished(async () => {
    await hosting[Symbol.asyncDispose]()
    vi.unstubAllEnvs()
    await rm(folder, { recursive: true })
  })
  /** Lets time pass, and resolves with the number of probes that have reached QEMU so far. */
  const triesAfter = async (ms: number): Promise<number> => {
    clock.advanceSync(ms)
    await vi.waitUntil(() => clock.pendingCount === 1, PATIENCE)
    return (await stat(join(folder, 'tries'))).size
  }
  hosting.start()
  await triesAfter(0)
  return { hosting, device, logged, triesAfter }
}

it('a host without KVM reports reason and remedy, in its status and to other nodes', async () => {
  const { hosting, device } = await startHost()
  const reason = `${device} does not exist: no hardware virtualisation here`
  const fix = expect.stringMatching(/^enable virtualisation/) as string
  expect(hosting.findings).toMatchObject([
    {
      name: 'KVM',
      kind: { severity: 'advice' },
      message: `VMs on this node are emulated, which is much slower: ${reason}`,
      fix,
    },
  ])
  expect(abilitiesIn(hosting.offers[0]?.details)?.emulation).toEqual({ reason, fix })
})

it('KVM is probed when its device appears or changes, and again after a failure', async () => {
  const { hosting, device, logged, triesAfter } = await startHost()
  expect(await triesAfter(3_600_000)).toBe(0)
  await writeFile(device, '', { mode: 0o600 })
  expect(await triesAfter(5_000)).toBe(1)
  expect(hosting.findings[0]?.message).toContain('exists but does not run a guest')
  expect(await triesAfter(55_000)).toBe(1)
  expect(await triesAfter(5_000)).toBe(2)
  expect(await triesAfter(60_000)).toBe(2)
  await chmod(device, 0o660)
  expect(await triesAfter(5_000)).toBe(3)
  // The same failure is logged once.
  expect(logged.filter((line) => line === 'VMs are hosted here')).toHaveLength(2)
})

it('a host advertises its best tier, and its offloads', async () => {
  const { hosting } = await startHost()
  const guests = { qemu: await probeQemu(), guest: await prepareGuestImage() }
  const { works } = await probeTiers({ guests })
  expect(abilitiesIn(hosting.offers[0]?.details)?.tracking?.tier).toBe(works[0])
  expect(abilitiesIn(hosting.offers[0]?.details)?.hasOffloads).toBe(true)
})
