/** Tests what manifests and `vm change` do to real QEMUs, on three daemons in this process. */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, statSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { EXIT_CONFLICT, type ResultOf } from '@mycelium/component'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { missingQemu } from '@mycelium/test-support/system'
import type { VM_COMMANDS } from '@mycelium/vms'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { PATIENCE, startNetwork } from '../support/small-guest-kit.ts'

const SLOW = { timeout: 600_000 }
const CREATE = '--image blank --memory 64 --no-network --ttl 30000 --shutdown-timeout 1'
/** It has no loader, so the guest is only the firmware. */
const DISK = Buffer.alloc(2 ** 20, 'precious')
const missing = !IS_LONG_FORM
  ? 'only in the long form'
  : process.arch === 'x64'
    ? missingQemu()
    : 'firmware needs x86-64'

const [, program = ''] = process.argv
let place: Place
const names = new Map<string | undefined, string | undefined>()

const words = (line: string, node = 'ann') => [...line.split(' '), '--data-dir', place.path(node)]
const run = (line: string, node?: string) => must(...words(line, node))
const eventually = <T>(check: () => Promise<T>) => vi.waitFor(check, PATIENCE)

async function show(name: string, node?: string) {
  const text = await run(`vm show ${name} -o json`, node)
  return JSON.parse(text) as ResultOf<(typeof VM_COMMANDS)['vm.show']>
}

function deployOf(name: string, vmSpec: object, spec: object = {}, level = 'shared'): string {
  const manifest = {
    ...{ apiVersion: 'mycelium.network/v1', kind: 'EndophyteVM' },
    metadata: { name, annotations: { 'mycelium.network/isolation-level': level } },
    spec: { ...spec, vmSpec: { memorySize: '64Mi', osConfig: { type: 'blank' }, ...vmSpec } },
  }
  return `deploy --no-network -f ${place.put(`${name}.json`, JSON.stringify(manifest))}`
}

/** Reads what the kernel says of the active QEMU. Rejects unless the VM runs with its standbys. */
async function inspect(name: string) {
  const { vm } = await show(name)
  expect([vm.state, vm.protectedBy.length], vm.message).toEqual(['running', vm.backups])
  const { pid, qemuPid, vcpuThreads = [] } = (await show(name, names.get(vm.node))).here ?? {}
  const read = (file: string): string => readFileSync(`/proc/${qemuPid}/${file}`, 'utf8')
  const cpusOf = (thread: number) => /Cpus_allowed_list:\s(.*)/.exec(read(`task/${thread}/status`))
  const cpus = vcpuThreads.map((thread) => cpusOf(thread)?.[1])
  return { vm, pid, qemuPid, cpus, read, command: read('cmdline').replaceAll('\0', ' ') }
}

/** Counts the TCP connections between two processes. */
function connectionsBetween(...pids: readonly (number | undefined)[]): number {
  const lines = execFileSync('ss', ['-Htnp'], { encoding: 'utf8' }).split('\n')
  const [near = [], far = []] = pids.map((pid) =>
    lines.filter((line) => line.includes(`pid=${pid},`)).map((line) => line.split(/\s+/)),
  )
  return near.filter((one) => far.some((other) => one[3] === other[4] && one[4] === other[3]))
    .length
}

beforeEach(({ skip }) => skip(missing !== undefined, missing))

beforeAll(async () => {
  if (missing !== undefined) return
  process.argv[1] = BUNDLE // A daemon starts the host processes of VMs as this program.
  place = new Place()
  for (const { status } of await startNetwork(place)) names.set(status.node, status.name)
  await run(`image import blank ${place.put('blank.raw', DISK)} --boot bios`)
  const plan = `${deployOf('all', {}, { backupStrategy: { nodeCount: 2 } })} --plan`
  await eventually(async () => expect(await run(plan)).toMatch(/ 2 +\w+ \w+ \w+$/m))
}, SLOW.timeout)

afterEach(async () => {
  if (missing !== undefined) return
  const { vms } = JSON.parse(await run('vm list -o json')) as { vms: { name: string }[] }
  for (const { name } of vms) {
    await run(`vm stop ${name} --force`)
    await run(`vm delete ${name}`)
  }
}, SLOW.timeout)

afterAll(async () => {
  if (missing !== undefined) return
  await place[Symbol.asyncDispose]()
  process.argv[1] = program
}, SLOW.timeout)

it('CPUs, pinning and links hold after a takeover and a drain', SLOW, async () => {
  const spec = {
    performanceConfig: { cpuPinning: true },
    rhizomorphConnections: { targetCount: 7 },
  }
  place.put('setup.yaml', '#cloud-config\nhostname: first\n')
  const osConfig = { type: 'blank', customization: 'setup' }
  const vmSpec = { cpuCores: 1_000, diskSize: '1Gi', osConfig }
  const deploy = `${deployOf('game', vmSpec, spec)} -o json`
  expect(await run(deploy)).toContain('because its hosts have no more')
  const check = () =>
    eventually(async () => {
      const { vm, cpus, pid } = await inspect('game')
      expect(new Set(cpus.filter((list) => Number(list) >= 0)).size).toBe(availableParallelism())
      const { here } = await show('game', names.get(vm.protectedBy[0]))
      expect(connectionsBetween(pid, here?.pid)).toBeGreaterThanOrEqual(2 * 7)
      expect(vm.diskMebibytes).toBe(1_024)
      return vm.node
    })
  const first = await check()
  expect(JSON.parse(await run(`${deploy} --replace`))).toMatchObject({ outcome: 'unchanged' })
  expect(await run(deploy)).not.toContain('user data')
  place.put('setup.yaml', '#cloud-config\nhostname: second\n')
  expect(await run(deploy)).toContain('user data: ignored, because it cannot be changed')
  await eventually(() => run('vm failover game'))
  const second = await check()
  expect(second).not.toBe(first)
  await run(`drain ${second} --yes`)
  await vi.waitUntil(async () => (await show('game')).vm.node !== second, PATIENCE)
  await run(`resume ${second}`)
  await check()
})

it('a VM becomes dedicated without a boot, and changes its hardware with one', SLOW, async () => {
  await run(`vm create box ${CREATE} --disk-bus sata`)
  const before = await eventually(() => inspect('box'))
  expect(before.command).toContain('ide-hd')
  await run(`vm create other ${CREATE} --standbys 0 --prefer ${before.vm.protectedBy[0]}`)
  const dedicated = deployOf('box', { diskBus: 'sata' }, {}, 'dedicated')
  expect(await run(dedicated)).toContain('box keeps dedicated no, not yes')
  expect(await run(`${dedicated} --replace`)).toContain('it is not dedicated: other VMs are on')
  await eventually(async () => {
    await run('rebalance --yes')
    const [{ vm, qemuPid }, other] = [await inspect('box'), await show('other')]
    expect(new Set([...vm.hosts, ...other.vm.hosts]).size).toBe(3)
    expect(qemuPid).toBe(before.qemuPid)
  })

  await run('vm change box --disk-bus virtio --disk 8 --memory 80')
  const { command, vm } = await eventually(() => inspect('box'))
  expect(command).toMatch(/-m 80M .*virtio-blk-pci/)
  for (const host of vm.hosts) {
    const [path = ''] = globSync(place.path(`${names.get(host)}/disks/box*/volume/image`))
    expect(statSync(path).size).toBe(8 * 2 ** 20)
    expect(readFileSync(path).subarray(0, DISK.length).equals(DISK)).toBe(true)
  }
  const refused = await mycelium(...words(`${dedicated} --replace --image small`))
  expect(refused.exitCode).toBe(EXIT_CONFLICT)
  expect((await show('box')).vm.memoryMebibytes).toBe(80)
})

it('a VM on a volume gets a larger disk, and huge pages on each host', SLOW, async () => {
  await run(`vm create db ${CREATE} --survive disk`)
  const hugeKibibytes = async (): Promise<number> => {
    const smaps = (await inspect('db')).read('smaps')
    return Number(/^Size: +73728 kB[^]*?AnonHugePages: +(\d+)/m.exec(smaps)?.[1])
  }
  const spec = { survive: 'disk', performanceConfig: { hugePages: true } }
  const deploy = deployOf('db', { memorySize: '72Mi', diskSize: '16Mi' }, spec)
  await eventually(() => inspect('db'))
  await run(`${deploy} --replace`)
  await eventually(async () => expect(await hugeKibibytes()).toBe(73_728))
  await eventually(() => run('vm failover db'))
  await eventually(async () => expect(await hugeKibibytes()).toBe(73_728))
  expect((await show('db')).vm.volume?.mebibytes).toBe(16)
  expect(await run('vm show db')).not.toContain('huge pages')
})
