/** Runs `doctor --report` as a process, against two daemons in this one. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import { carryOut } from '@mycelium/drills/testing'
import { prepareGuestImage } from '@mycelium/images'
import { IS_LONG_FORM, ONLY_LONG } from '@mycelium/test-support/long-form'
import { missingQemu } from '@mycelium/test-support/system'
import { THROWAWAY_OWNER } from '@mycelium/vms'
import { execute } from '@mycelium/vms/cli'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place, untilNamed } from '../../packages/node/test/commands-kit.ts'
import { PATIENCE } from '../support/small-guest-kit.ts'

const TEST_MS_MAX = 540_000
/** The owner's VM has a name that a throw-away guest could have. */
const OWNERS = 'doctor-report-000000000000'
const GUEST = { image: 'precious', memoryMebibytes: 96, network: false, ttlMs: 30_000 }

const [, program = ''] = process.argv
let place: Place
let ann: Daemon
let bob: Daemon

const at = (name = 'ann'): string[] => ['--data-dir', place.path(name)]
const toAnn = () => ({ paths: { socket: place.path('ann/mycelium.sock') } })
const vmNames = async () => (await carryOut('vm.list', {}, toAnn())).vms.map(({ name }) => name)

function startReport(file: string, env: NodeJS.ProcessEnv = {}) {
  const args = [BUNDLE, 'doctor', '--download', '--report', place.path(file), ...at()]
  const child = spawn(process.execPath, args, { env: { ...process.env, ...env } })
  onTestFinished(() => void child.kill())
  const run = { child, output: '', ended: once(child, 'close') }
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (run.output += chunk.toString()))
  return run
}

/** Returns the report, after checking that it names nothing of this network. */
function readReport(file: string): unknown {
  const text = readFileSync(place.path(file), 'utf8')
  const ids = [ann.status.node, bob.status.node, ann.status.network]
  for (const word of [...ids, 'garden', 'annika', 'bobbie', 'precious', OWNERS, place.folder])
    expect(text).not.toContain(word)
  expect(text).not.toMatch(/\d+\.\d+\.\d+\.\d+|::/)
  return JSON.parse(text)
}

async function expectNothingLeft(vms: readonly string[]): Promise<void> {
  expect(await vmNames()).toEqual(vms)
  const { images } = await execute('image.list', {}, toAnn())
  expect(images.map(({ name }) => name)).toEqual(['precious'])
  expect(globSync(place.path('ann/doctor-report-*'))).toEqual([])
}

const missing = missingQemu()
beforeEach(({ skip }) => {
  skip(missing !== undefined, missing)
})

beforeAll(async () => {
  if (missing !== undefined) return
  // A daemon starts the host processes of VMs by running its own program.
  process.argv[1] = BUNDLE
  place = new Place()
  await must('init', '--name', 'garden', ...at())
  ann = await place.start('ann', { nodeName: 'annika' })
  const token = place.put('token', await must('token', 'create', ...at()))
  await must('join', '--token-file', token, ...at('bob'))
  bob = await place.start('bob', { nodeName: 'bobbie', vms: false })
  await untilNamed(ann, bob)
  const { kernelPath, initrdPath, kernelArguments } = await prepareGuestImage()
  const append = `${kernelArguments} load.mib=8 load.pages=5`
  const kernel = ['--format', 'kernel', '--initrd', initrdPath, '--append', append]
  await must('image', 'import', 'precious', kernelPath, ...kernel, ...at())
}, TEST_MS_MAX)

afterAll(async () => {
  if (missing !== undefined) return
  // Host processes go on without a daemon.
  for (const name of await vmNames()) await mycelium('vm', 'stop', name, ...at())
  await place[Symbol.asyncDispose]()
  process.argv[1] = program
}, TEST_MS_MAX)

it('refuses to overwrite a file', async () => {
  const { stderr } = await mycelium('doctor', '--report', place.put('taken', 'mine'), ...at())
  expect(stderr).toMatch(/taken.* exists/)
  expect(readFileSync(place.path('taken'), 'utf8')).toBe('mine')
})

it(
  'writes what it could measure, and only the kind of each failure',
  async () => {
    // The memory drill cannot start without a temporary directory.
    const run = startReport('partial.json', { TMPDIR: place.path('nowhere') })
    expect(await run.ended, run.output).toEqual([1, null])
    expect(run.output).toContain(`${place.path('nowhere')} does not exist`)
    const number: unknown = expect.any(Number)
    expect(readReport('partial.json'), run.output).toMatchObject({
      schema: 'mycelium.doctor.report/1',
      machine: { cpus: number, kernel: expect.stringMatching(/^\d/) as unknown },
      guests: { qemu: expect.stringMatching(/^\d+\.\d+\.\d+$/) as unknown },
      disk: { syncMsMedian: number },
      links: [{ megabitsPerSecond: number, rttMs: number }],
      reboots: [],
      missing: [
        { part: 'takeover', reason: 'no-second-host' },
        { part: 'pause', reason: 'failed' },
      ],
    })
    expect(statSync(place.path('partial.json')).mode & 0o777).toBe(0o644)
    await expectNothingLeft([])
  },
  TEST_MS_MAX,
)

it(
  "removes a killed run's guest, and its own at Ctrl-C, but no other",
  async () => {
    await bob[Symbol.asyncDispose]()
    bob = await place.start('bob', { nodeName: 'bobbie' })
    await vi.waitFor(async () => {
      const { hosts } = await carryOut('vm.plan', { ...GUEST, name: OWNERS }, toAnn())
      expect(hosts).toHaveLength(2)
    }, PATIENCE)
    const left = {
      name: 'doctor-report-111111111111',
      belongsTo: THROWAWAY_OWNER + ann.status.node,
    }
    for (const vm of [{ name: OWNERS }, left]) {
      await carryOut('vm.create', { ...GUEST, ...vm }, toAnn())
      await carryOut('vm.stop', { name: vm.name }, toAnn())
    }
    // Snapshots and backups take their subjects from one list, which leaves that guest out.
    const { stderr } = await mycelium('snapshot', 'take', left.name, ...at())
    expect(stderr).toContain(`there is no project, VM or volume ${left.name}`)
    const run = startReport('interrupted.json')
    await vi.waitFor(() => expect(run.output).toMatch(/creating doctor-report-/), PATIENCE)
    run.child.kill('SIGINT')
    expect(await run.ended, run.output).toEqual([130, null])
    expect(run.output).toContain(`removing ${left.name}`)
    expect(existsSync(place.path('interrupted.json'))).toBe(false)
    await expectNothingLeft([OWNERS])
  },
  TEST_MS_MAX,
)

it.skipIf(!IS_LONG_FORM)(
  `after a killed run, it measures everything beside the owner's running VM${ONLY_LONG}`,
  async () => {
    const owners = async () => (await carryOut('vm.show', { name: OWNERS }, toAnn())).vm
    await carryOut('vm.start', { name: OWNERS }, toAnn())
    await vi.waitFor(async () => expect((await owners()).protectedBy).toHaveLength(1), PATIENCE)
    const { node, epoch } = await owners()
    const killed = startReport('killed.json')
    await vi.waitFor(async () => expect(await vmNames()).toHaveLength(2), PATIENCE)
    killed.child.kill('SIGKILL')
    await killed.ended
    // Neither the verdict nor its alerts know the guest, which has no standby in sync yet.
    const [name = ''] = (await vmNames()).filter((one) => one !== OWNERS)
    const { stdout } = await mycelium('overview', '-o', 'json', ...at())
    expect(stdout).toContain(OWNERS)
    expect(stdout).not.toContain(name)
    const run = startReport('whole.json')
    expect(await run.ended, run.output).toEqual([0, null])
    expect(readReport('whole.json'), run.output).toMatchObject({
      takeover: { isBetweenMembers: true, silenceMs: expect.any(Number) as unknown },
      pause: { pauseMsMedian: expect.any(Number) as unknown },
      missing: [],
    })
    await expectNothingLeft([OWNERS])
    expect(await owners()).toMatchObject({ state: 'running', node, epoch })
  },
  TEST_MS_MAX,
)
