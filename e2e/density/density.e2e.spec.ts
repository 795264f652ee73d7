/** Many projects with default settings on two small machines. */
import { spawnSync } from 'node:child_process'
import { getPriority } from 'node:os'
import { rootCertificates } from 'node:tls'
import { type DrillNode, findParentGroup } from '@mycelium/drills/testing'
import { prepareRedisGuest } from '@mycelium/images'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { expect, test, vi } from 'vitest'
import { BOOT_PATIENCE, cutPower, expectBootsInOrder, untilProtected } from './boot-order.ts'
import { CODE_MEBIBYTES, SmallMachines } from './small-machines.ts'

const COUNT = shortOrLong(2, 16)
const NAMES = Array.from({ length: COUNT }, (_, index) => `web-${index + 10}`)
const GREEDY = NAMES.slice(0, COUNT / 2)
const [FIRST = '', LAST = ''] = [NAMES[0], NAMES.at(-1)]
/** Sixteen projects get 8 GiB. What a machine and a deploy need does not shrink with fewer. */
const MEBIBYTES = 768 + COUNT * 464
const LIMIT_MEBIBYTES = MEBIBYTES + COUNT * CODE_MEBIBYTES
/** A guest needs more for its boot than at rest, and after a power cut all guests boot. */
const COLD_START_MEBIBYTES = LIMIT_MEBIBYTES + 1_280
const PATIENCE = { timeout: shortOrLong(600_000, 1_200_000), interval: 3_000 }
const PARENT = process.getuid?.() === 0 ? findParentGroup('memory') : undefined

const run = (at: DrillNode, name: string, script: string): Promise<string> =>
  at.type(['exec', name, 'web', 'sh', '-ec', script])

async function findingsOf(at: DrillNode): Promise<string> {
  const { findings } = await at.command('overview.show', {})
  return findings.map(({ message }) => message).join('\n')
}

async function qemuPidsOn(at: DrillNode): Promise<(number | undefined)[]> {
  const shown = await Promise.all(NAMES.map((name) => at.command('vm.show', { name })))
  return shown.map(({ here }) => here?.qemuPid)
}

/** A node reuses the reports of load for a few seconds. */
async function untilOthersUse(
  at: DrillNode,
  isExpected: (mebibytes: number) => boolean,
): Promise<void> {
  await vi.waitUntil(async () => {
    const { usage = [] } = await at.command('placement.capacity', { withUsage: true })
    return isExpected(Math.max(...usage.map((one) => one.othersMebibytes ?? Number.NaN)))
  }, PATIENCE)
}

async function expectDaemonBeforeHostBeforeGuest(runner: DrillNode): Promise<void> {
  const { here } = await runner.command('vm.show', { name: FIRST })
  const [daemon = 0, host = 0, guest = 0] = [runner.pid, here?.pid, here?.vcpuThreads?.[0]].map(
    (thread) => getPriority(thread ?? Number.NaN),
  )
  expect([daemon < host, host < guest]).toEqual([true, true])
}

/** Deploys the projects one after another. Returns their addresses. */
async function deployAll(machines: SmallMachines): Promise<string[]> {
  const [at] = machines.lan.nodes
  const addresses: string[] = []
  for (const name of NAMES) {
    // The previous project keeps the reservation for its deploy for up to two minutes.
    await vi.waitFor(
      async () => {
        const lacks = await machines.lacksFor(at, name)
        if (lacks.length > 0) machines.say(`${name} has no room yet: ${lacks.join('; ')}`)
        expect(lacks).toEqual([])
      },
      { ...PATIENCE, interval: 15_000 },
    )
    await machines.deploy(at, name, { isPrivileged: name === FIRST })
    const { runner, address } = await machines.lan.waitProtected(name)
    addresses.push(address)
    const { vm } = await at.command('vm.show', { name, withUsage: true })
    machines.say(`${name} runs on ${runner.name}: ${vm.hostMemory?.message}`)
  }
  return addresses
}

async function showCapacity(machines: SmallMachines, at: DrillNode): Promise<void> {
  const capacity = await vi.waitFor(async () => {
    const text = await at.type(['capacity'])
    expect(text).toMatch(new RegExp(`reserve \\d+ of ${LIMIT_MEBIBYTES} MiB and use \\d+ MiB`))
    return text
  }, PATIENCE)
  machines.say(capacity)
}

/** A container fills 300 MiB at once, which is more than its guest's grant has free. */
async function growAndShrink(machines: SmallMachines, at: DrillNode): Promise<void> {
  const totalOf = async (): Promise<number> =>
    Number(/\d+/.exec(await run(at, LAST, 'grep MemTotal /proc/meminfo'))) / 1_024
  // The buffers of a deploy or a burst are given back after a quiet minute.
  const untilIdle = (): Promise<void> =>
    vi.waitFor(
      async () => {
        const { vm } = await at.command('vm.show', { name: LAST, withUsage: true })
        machines.say(`${LAST}: ${vm.hostMemory?.message}`)
        const [host] = vm.hostMemory?.hosts ?? []
        expect(host?.reservedMebibytes).toBeLessThan(640)
        expect(host?.usedMebibytes).toBeLessThan(600)
      },
      { ...PATIENCE, interval: 15_000 },
    )
  await untilIdle()
  await run(at, LAST, 'dd if=/dev/zero of=/dev/null bs=300M count=8')
  machines.say(`${LAST} has filled 300 MiB, and has ${await totalOf()} MiB`)
  machines.say(await at.type(['ps', LAST]))
  await untilIdle()
}

/**
 * Compares all pages with the standby's, again and again, until the guest has begun to give up a
 * file. Most of that reclaim is then still to come.
 */
async function compareUntilReclaim(runner: DrillNode): Promise<number> {
  const cached = "$(awk '/ctive.file/ { sum += $2 } END { print int(sum / 1024) }' /proc/meminfo)"
  const script = `dd if=/dev/urandom of=/file bs=1M count=40; md5sum /file >/sum; sync
    full=${cached}; [ $full -ge 40 ]; until [ ${cached} -lt $((full - 5)) ]; do sleep 1; done`
  const reclaimed = run(runner, FIRST, script)
  const ended = Promise.allSettled([reclaimed])
  const differences: number[] = []
  await vi.waitUntil(async () => {
    const found = await runner.command('vm.verify', { name: FIRST, checkpoints: 1 })
    differences.push(found.differingPagesMax)
    return await Promise.race([ended, undefined])
  }, PATIENCE)
  expect(new Set(differences)).toEqual(new Set([0]))
  await reclaimed
  return differences.length
}

async function allocateWithoutEnd(machines: SmallMachines, at: DrillNode): Promise<void> {
  await Promise.all(GREEDY.map((name) => run(at, name, 'echo >/go')))
  machines.say(`${GREEDY.join(', ')} allocate without end`)
  await vi.waitFor(async () => {
    const { services } = await at.command('overview.show', {})
    const degraded = services.filter(({ state }) => state === 'degraded' || state === 'down')
    expect(degraded.map(({ name }) => name).toSorted()).toEqual(GREEDY)
  }, PATIENCE)
  const findings = await findingsOf(at)
  machines.say(`the verdict:\n${findings}`)
  for (const name of GREEDY) expect(findings).toContain(name)
  // A stalled guest is named before its engine answers again, and gives the reason.
  const killed = new Set<string>()
  await vi.waitFor(
    async () => {
      for (const { name, services } of (await at.command('project.list', {})).projects) {
        if (services.some(({ restarts }) => restarts?.reason === 'out-of-memory')) killed.add(name)
      }
      expect([...killed].toSorted()).toEqual(GREEDY)
    },
    { ...PATIENCE, interval: 15_000 },
  )
}

/** Without its driver, a guest takes back all that was in its balloon. */
async function passGrant(machines: SmallMachines, at: DrillNode): Promise<void> {
  const driver = '/sys/bus/virtio/drivers/virtio_balloon'
  await run(at, FIRST, `cd ${driver}; echo virtio* >unbind; echo >/go`).catch(String)
  await vi.waitFor(
    async () => expect(await findingsOf(at)).toContain(`${FIRST} is paused, because`),
    PATIENCE,
  )
  machines.say(`${FIRST} has passed its grant, and is paused`)
}

/** The lost machine returns and gets half of the projects. Then both machines lose their power. */
async function startCold(machines: SmallMachines, lost: DrillNode): Promise<void> {
  const { lan, groups } = machines
  const at = lan.otherThan(lost)
  const order = NAMES.toReversed()
  for (const group of groups) group.raiseLimit(COLD_START_MEBIBYTES)
  await lost.restorePower()
  await untilProtected(at, order)
  for (const name of order.filter((_, index) => index % 2 === 1))
    await at.command('vm.migrate', { name })
  await untilProtected(at, order)

  /** Returns the seconds from a power cut until the first of these projects answers. */
  const measure = async (booting: readonly string[]): Promise<number> => {
    const { address } = await lan.waitProtected(LAST)
    const [program = '', ...args] = [...lan.laptop.prefix, 'curl', '-sfm1', `${address}:8080`]
    await cutPower(machines, order)
    const since = performance.now()
    const [answeredAt] = await Promise.all([
      vi.waitUntil(() => spawnSync(program, args).status === 0 && performance.now(), BOOT_PATIENCE),
      // Only the end of each log is kept, so the boots are watched from the start.
      expectBootsInOrder(machines, booting),
    ])
    return (answeredAt - since) / 1_000
  }
  const seconds = await measure(order)
  await untilProtected(at, order)

  for (const name of order.slice(1)) await at.command('vm.stop', { name })
  const aloneSeconds = await measure([LAST])
  const times = `${seconds.toFixed(0)} s, and alone after ${aloneSeconds.toFixed(0)} s`
  machines.say(`${LAST} answers after ${times}: ${(seconds / aloneSeconds).toFixed(2)} (aim: 2.5)`)
}

test(
  `${COUNT} projects on machines of ${MEBIBYTES} MiB survive a power loss and endless allocation`,
  { timeout: shortOrLong(5_400_000, 14_400_000) },
  async ({ signal, skip }) => {
    if (PARENT === undefined) return skip('it needs root, and the memory controller of cgroups')
    await using machines = await SmallMachines.start(PARENT, LIMIT_MEBIBYTES, signal)
    const { lan, groups, peaks } = machines
    const addresses = await deployAll(machines)
    await showCapacity(machines, lan.nodes[0])
    if (IS_LONG_FORM) await growAndShrink(machines, lan.nodes[0])

    for (const name of NAMES) await lan.waitProtected(name)
    const request = machines.connect(addresses)
    expect(await request()).not.toContain(null)
    const { runner: lost } = await lan.waitProtected(FIRST)
    await expectDaemonBeforeHostBeforeGuest(lost)
    const survivor = lan.otherThan(lost)
    const pids = await qemuPidsOn(survivor)
    machines.say(`${await compareUntilReclaim(lost)} checkpoints were equal up to a reclaim`)
    await lost.pullPlug()
    const waits = await request()
    expect(waits).not.toContain(null)
    machines.say(`${lost.name} has lost power. Longest wait: ${Math.max(...waits.map(Number))} ms`)
    await run(survivor, FIRST, '[ "$(md5sum /file)" = "$(cat /sum)" ]')

    await allocateWithoutEnd(machines, survivor)
    expect((await request()).slice(GREEDY.length)).not.toContain(null)
    machines.say(await survivor.type(['ps', FIRST]).catch(String))
    if (!IS_LONG_FORM) await passGrant(machines, survivor)

    expect((await request()).slice(GREEDY.length)).not.toContain(null)
    expect(await qemuPidsOn(survivor)).toEqual(pids)
    expect(groups.map(({ killCount }) => killCount)).toEqual([0, 0])
    machines.say(`the machines have used at most ${peaks.join(' and ')} of ${LIMIT_MEBIBYTES} MiB`)

    if (IS_LONG_FORM) await startCold(machines, lost)
  },
)

test(
  'a machine refuses guests while other programs have its memory, and says so',
  { timeout: 1_200_000 },
  async ({ signal, skip }) => {
    if (PARENT === undefined) return skip('it needs root, and the memory controller of cgroups')
    await prepareRedisGuest({ signal }) // The machines have no route to a package server.
    const limitMebibytes = 2_048
    await using machines = await SmallMachines.start(PARENT, limitMebibytes, signal)
    const [[at], group] = [machines.lan.nodes, machines.groups[1]!]
    const guest = { image: 'redis', network: false, memoryMebibytes: 256 }
    {
      await using _other = await group.hold(limitMebibytes - group.usedMebibytes - 450)
      await untilOthersUse(at, (mebibytes) => mebibytes >= 1_000)
      const { vm } = await at.command('vm.create', { ...guest, name: 'named' })
      expect(vm.warnings?.join()).toMatch(/other programs use \d+ of the 2048 MiB/)
    }
    await at.command('vm.stop', { name: 'named' })
    await untilOthersUse(at, (mebibytes) => mebibytes < 1_000)
    await at.command('vm.create', { ...guest, name: 'guessed', memoryFloorMebibytes: 128 })
    const isProtected = async (): Promise<boolean> =>
      (await at.command('vm.show', { name: 'guessed' })).vm.protectedBy.length > 0
    await vi.waitUntil(isProtected, PATIENCE)
    const start = (): Promise<unknown> => at.command('vm.start', { name: 'named' })
    const isShort = async (): Promise<boolean> => /short of memory/.test(await findingsOf(at))
    {
      await using _large = await group.hold(1_000)
      await untilOthersUse(at, (mebibytes) => mebibytes >= 1_000)
      await expect(start()).rejects.toThrow(/no room to start named: .*other programs use \d+ MiB/)
      await using _rest = await group.hold(limitMebibytes - group.usedMebibytes - 160)
      await vi.waitUntil(isShort, PATIENCE)
      await expect(at.command('vm.create', { ...guest, name: 'new' })).rejects.toThrow(
        /0 MiB on \S+ \(it is short of memory, and other programs use \d+ MiB\)/,
      )
      machines.say(await at.type(['capacity']))
      expect(await isProtected()).toBe(true)
    }
    await vi.waitUntil(async () => !(await isShort()), PATIENCE)
    await vi.waitFor(start, PATIENCE)
    expect(machines.groups.map(({ killCount }) => killCount)).toEqual([0, 0])
  },
)

test(
  'a guest that waits for the memory to boot is stopped without its time to shut down',
  { timeout: 1_800_000 },
  async ({ signal, skip }) => {
    skip(!IS_LONG_FORM, 'only in the long form')
    if (PARENT === undefined) return skip('it needs root, and the memory controller of cgroups')
    await using machines = await SmallMachines.start(PARENT, 2_048, signal)
    const { nodes } = machines.lan
    const name = 'waiting'
    const bootFiles = { 'ca.pem': rootCertificates[0] ?? '' }
    const guest = {
      image: 'compose',
      systemDisk: true,
      network: false,
      diskMebibytes: 2_048,
      bootFiles,
    }
    const memory = { memoryMebibytes: 1_024, memoryFloorMebibytes: 256 }
    const shutdownSeconds = 480
    await nodes[0].command('vm.create', { name, ...guest, ...memory, backups: 0, shutdownSeconds })
    const untilBooted = (): Promise<{ index: number; pid: number }> =>
      vi.waitFor(async () => {
        const shown = await Promise.all(nodes.map((one) => one.command('vm.show', { name })))
        const index = shown.findIndex(({ here }) => here?.role === 'active')
        expect(shown[index]?.output.join()).toContain('disks are mounted')
        return { index, pid: shown[index]?.here?.pid ?? Number.NaN }
      }, PATIENCE)
    const { index, pid } = await untilBooted()
    const runner = nodes[index]!
    {
      // What remains is enough for the running guest, but not for a boot.
      await using _other = await machines.groups[index]!.hold(1_150)
      await untilOthersUse(runner, (mebibytes) => mebibytes >= 1_150)
      process.kill(pid, 'SIGKILL')
      await vi.waitFor(async () => {
        expect(await findingsOf(runner)).toContain(`${name} waits for the memory to boot`)
      }, PATIENCE)
      const stopping = runner.command('vm.stop', { name })
      const { vm } = await vi.waitFor(() => stopping, { timeout: (shutdownSeconds - 60) * 1_000 })
      expect(vm.state).toBe('stopped')
      expect(vm.message).not.toContain('failure')
    }
    await vi.waitFor(() => runner.command('vm.start', { name }), PATIENCE)
    await untilBooted()
  },
)
