/** Projects without replicated memory, on two machines that could not hold their whole sizes. */
import { type DrillNode, findParentGroup } from '@mycelium/drills/testing'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { expect, test, vi } from 'vitest'
import { CODE_MEBIBYTES, SmallMachines } from './small-machines.ts'

/** Each project is named after its mode. */
const NAMES = ['disk', 'restart']
const LIMIT_MEBIBYTES = 768 + NAMES.length * (464 + CODE_MEBIBYTES)
const PATIENCE = { timeout: 600_000, interval: 10_000 }
const PARENT = process.getuid?.() === 0 ? findParentGroup('memory') : undefined

const run = (at: DrillNode, name: string, script: string): Promise<string> =>
  at.type(['exec', name, 'web', 'sh', '-ec', script])

async function totalMebibytesOf(at: DrillNode, name: string): Promise<number> {
  return Number(/\d+/.exec(await run(at, name, 'grep MemTotal /proc/meminfo'))) / 1_024
}

/** Waits until both machines reserve only what the idle guest needs. */
async function untilIdle(machines: SmallMachines, name: string): Promise<void> {
  await vi.waitFor(async () => {
    const { vm } = await machines.lan.nodes[0].command('vm.show', { name, withUsage: true })
    machines.say(`${name}: ${vm.hostMemory?.message}`)
    const areSmall = vm.hostMemory?.hosts.map(({ reservedMebibytes }) => reservedMebibytes < 640)
    expect(areSmall).toEqual([true, true])
  }, PATIENCE)
}

test(
  'projects with --survive disk and restart reserve what they need, and boot within that',
  { timeout: 3_600_000 },
  async ({ signal, skip }) => {
    skip(!IS_LONG_FORM, 'only in the long form')
    if (PARENT === undefined) return skip('it needs root, and the memory controller of cgroups')
    await using machines = await SmallMachines.start(PARENT, LIMIT_MEBIBYTES, signal)
    const { lan, groups } = machines
    const addresses: string[] = []
    for (const name of NAMES) {
      const options = ['--survive', name]
      machines.say(await machines.deploy(lan.nodes[0], name, { isPrivileged: true, options }))
      addresses.push((await lan.waitProtected(name)).address)
      await untilIdle(machines, name)
    }
    const { runner: lost } = await lan.waitProtected('disk')
    const survivor = lan.otherThan(lost)
    const totalMebibytes = await totalMebibytesOf(lost, 'disk')
    machines.say(`its balloon leaves it ${totalMebibytes} MiB. ${await lost.type(['capacity'])}`)
    expect(totalMebibytes).toBeLessThan(768)
    await run(lost, 'disk', 'echo kept >/file; sync')

    await lost.pullPlug()
    machines.say(`${lost.name} has lost power`)
    await vi.waitFor(
      async () => expect(await machines.connect(addresses)()).not.toContain(null),
      PATIENCE,
    )
    machines.say(`both answer on ${survivor.name}`)
    expect(await vi.waitFor(() => run(survivor, 'disk', 'cat /file'), PATIENCE)).toContain('kept')
    machines.say(`it has booted with ${await totalMebibytesOf(survivor, 'disk')} MiB`)

    // Without its driver, a guest takes back all that was in its balloon.
    const driver = '/sys/bus/virtio/drivers/virtio_balloon'
    await run(survivor, 'disk', `cd ${driver}; echo virtio* >unbind; echo >/go`).catch(String)
    await vi.waitFor(async () => {
      const { findings } = await survivor.command('overview.show', {})
      expect(findings.map(({ message }) => message).join()).toContain('disk is paused, because')
    }, PATIENCE)
    expect(await machines.connect(addresses.slice(1))()).not.toContain(null)
    expect(groups.map(({ killCount }) => killCount)).toEqual([0, 0])
    machines.say(`the machines have used at most ${machines.peaks.join(' and ')} MiB`)
  },
)
