/** Tests that the verdict, `ps` and the history agree on what is wrong with a project. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { acquireLock } from '@mycelium/component'
import type { ServiceReport } from '@mycelium/component/core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ROUND_INTERVAL_MS } from '../../../src/core/status/round-times.ts'
import { type ProjectRecord, ProjectStore } from '../../../src/component/store.ts'
import { PATIENCE_MS } from '../../../src/core/status/client-view.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { deployed, name, OTHER, ProjectsKit, SHOP, useSharedState } from '../projects-kit.ts'

useSharedState()

const GROW = 'To do: mycelium vm change shop --disk 6144 '
const SITE = {
  ...{ project: name, isPassedThrough: false },
  choice: { routes: ['web:80'], isPublic: false, keepsPorts: false },
  routes: [{ names: ['shop.local'], path: '', service: 'web', port: 80, isTls: false }],
}

const probeLines = (freeMebibytes: number, freeInodes = 900): string[] => [
  `/disk 1048576 1000 ${freeMebibytes} ${freeMebibytes} 1000 ${freeInodes}`,
  ...['device/disk 1', 'device/volumes 1', 'MemTotal: 1048576 kB', 'MemAvailable: 524288 kB'],
]

async function start(probeSeconds = 35): Promise<ProjectsKit> {
  const kit = new ProjectsKit({ probeSeconds })
  await kit.deploy(SHOP, { diskMebibytes: 4_096 })
  // The rounds of probes follow the wall clock.
  const offsetMs = Date.now() - kit.clock.now()
  kit.clock.unixMs = () => Math.round(offsetMs + kit.clock.now())
  kit.engine.probeLines = probeLines(900)
  kit.seesOwnOffers = true
  await kit.component.start?.({ signal: new AbortController().signal })
  await untilReported(kit, { state: 'running' })
  return kit
}

const reportOf = async (kit: ProjectsKit) => (await kit.component.survey!({}))[0]!
const untilReported = (kit: ProjectsKit, report: Partial<Record<keyof ServiceReport, unknown>>) =>
  kit.until(async () => expect(await reportOf(kit)).toMatchObject(report))
const recordOf = (kit: ProjectsKit) => new ProjectStore(kit.deps).get(name, {})
const findingsOf = ({ component }: ProjectsKit) => component.findings!({ isPoll: false })
const saying = (text: string): unknown => expect.stringContaining(text)

async function changeRecord(kit: ProjectsKit, fields: Partial<ProjectRecord>): Promise<void> {
  await new ProjectStore(kit.deps).change(await recordOf(kit), () => fields, {})
}

/** Lets time pass, in which the project must never be anything but running. */
async function expectQuiet(kit: ProjectsKit, ms = 2 * PATIENCE_MS): Promise<void> {
  const end = kit.clock.now() + ms
  const states = new Set<string>()
  await kit.until(async () => {
    states.add((await reportOf(kit)).state)
    expect(kit.clock.now()).toBeGreaterThan(end)
  })
  expect([...states]).toEqual(['running'])
}

it('reports the standbys that are in sync', async () => {
  expect((await reportOf(await start())).standbys).toEqual([OTHER])
})

it('ps says why the engine could not start a service', async () => {
  const kit = await deployed({ ...SHOP, environment: { PASSWORD: 'swordfish' } })
  const said = 'executable file `db --password swordfish` not found'
  kit.engine.change('db', { Status: 'exited', ExitCode: 127, Error: said })
  const view = await kit.view()
  expect(view.notes).toContain('db could not start: executable file `db --password ***` not found')
  expect(JSON.stringify(view)).not.toContain('swordfish')
})

it('a disk is a risk at 80 % and a failure when it is full, also in the history', async () => {
  const kit = await start()
  kit.engine.probeLines = probeLines(200)
  await untilReported(kit, { state: 'running', risk: saying(`its disk is 80 % full. ${GROW}`) })
  await kit.until(() => expect(kit.history).toHaveLength(1))
  kit.engine.probeLines = probeLines(0)
  kit.engine.change('db', { Status: 'restarting' })
  const message = saying(`its disk is 100 % full; db (restarting). ${GROW}`)
  await untilReported(kit, { state: 'degraded', message })
  kit.engine.change('db', { Status: 'running' })
  await untilReported(kit, { state: 'degraded', message: saying(`100 % full. ${GROW}`) })
  expect(await kit.view()).toMatchObject({ state: 'degraded', notes: [saying(GROW)] })
  const full = 'its disk is 100 % full.'
  await kit.until(() => expect(kit.history).toContain(`The project shop has a problem: ${full}`))
  kit.engine.probeLines = probeLines(900)
  await kit.until(() => expect(kit.history.join()).toContain(`is over. It was: ${full}`))
  expect(await reportOf(kit)).toEqual(expect.not.objectContaining({ risk: saying('') }))
  expect((await kit.view()).state).toBe('running')
})

it.each([
  ['delayed', 'ts responses wait up to 3.5 s instead of 250 ms'],
  ['slowed', 't has long been slowed down by 80 %'],
])('a project that is %s is so in the verdict, in ps and in the history', async (kind, text) => {
  const kit = await start()
  const figures = { delayMs: 3_500, maxDelayMs: 250, slowdown: 0.8, cause: 'link' }
  const delays = [`${name} ${JSON.stringify({ ...figures, lasting: { ...figures, kind } })}`]
  const offer = { service: 'mycelium-vms', node: OTHER, endpoints: [], details: { delays } }
  kit.offers = [{ ...offer, isReached: true }]
  const report = await reportOf(kit)
  expect(report).toMatchObject({ state: 'running', [kind]: saying(text) })
  expect(report).not.toHaveProperty('risk')
  expect(await kit.view()).toMatchObject({ state: 'running', notes: [saying(text)] })
  expect((await kit.view()).notes).toEqual([saying(`on ${kit.self}: mycelium bench net ${OTHER}`)])
  await kit.until(() => expect(kit.history).toEqual([saying(text)]))
  kit.offers = [{ ...offer, isReached: false }]
  expect(await reportOf(kit)).not.toHaveProperty(kind)
})

it.each([
  ['used-up inodes', probeLines(900, 0), 'ts disk has 100 % of the files that it can hold'],
  [
    'a NAS that has gone',
    [...probeLines(900), 'share:films.r1 192.0.2.5 does not answer on port 445'],
    'he share films is unreachable: 192.0.2.5 does not answer on port 445',
  ],
])('%s: the verdict and ps both say degraded', async (_, lines, text) => {
  const kit = await start()
  kit.engine.probeLines = lines
  await untilReported(kit, { state: 'degraded', message: saying(text) })
  expect(await kit.view()).toMatchObject({ state: 'degraded', notes: [saying(text)] })
})

it('a project is not well while its disks cannot be measured', async () => {
  const unmeasured = { state: 'starting', message: saying('its disks cannot be measured (') }
  const kit = await deployed(SHOP)
  kit.seesOwnOffers = true
  await kit.component.start?.({ signal: new AbortController().signal })
  await untilReported(kit, unmeasured)
  kit.engine.probeLines = probeLines(900)
  await untilReported(kit, { state: 'running' })
  kit.engine.probeLines = []
  await expectQuiet(kit, 20_000)
  await untilReported(kit, unmeasured)
})

it('HTTPS names that are not published are a failure', async () => {
  const kit = await start()
  await changeRecord(kit, { https: SITE })
  const text = 'ts HTTPS names are not published'
  expect(await reportOf(kit)).toMatchObject({ state: 'degraded', message: saying(text) })
  expect(await kit.view()).toMatchObject({ state: 'degraded', notes: [saying(text)] })
})

it('a service that an interrupted change has left down is named', async () => {
  const kit = await start()
  const lock = await acquireLock(kit.deps, `project/${name}`)
  await changeRecord(kit, { stage: 'deploying', pending: {} })
  kit.engine.change('web', { Status: 'created' })
  await kit.until(async () => {
    expect(JSON.stringify(kit.component.offers?.())).toContain('"unstarted":["web"]')
  })
  expect((await reportOf(kit)).state).toBe('starting')
  await lock[Symbol.asyncDispose]()
  expect(await reportOf(kit)).toMatchObject({
    state: 'degraded',
    message:
      'web is down, because a change was interrupted. To do: mycelium rollback shop --keep-data',
  })
})

it('a service that a command has stopped has not failed, until the command ends', async () => {
  const kit = await start()
  const lock = await acquireLock(kit.deps, `project/${name}`)
  kit.engine.change('web', { Status: 'exited', ExitCode: 137 })
  await untilReported(kit, { state: 'starting', message: saying('a change has stopped web') })
  await lock[Symbol.asyncDispose]()
  expect(await reportOf(kit)).toMatchObject({ state: 'degraded', message: saying('web (failed)') })
})

it('the verdict says that a service has run out of memory, and what helps', async () => {
  const kit = await start()
  kit.engine.change('web', { Status: 'exited', ExitCode: 137, OOMKilled: true })
  kit.engine.change('db', { Status: 'exited', ExitCode: 1 })
  await untilReported(kit, { state: 'degraded', message: saying('web (failed, out of memory)') })
  await untilReported(kit, { message: saying('db (failed)') })
  expect((await reportOf(kit)).message).toContain('To do: unless it leaks, raise its mem_limit')
})

it('a first deploy is under way for as long as its command runs', async () => {
  const kit = new ProjectsKit()
  const [begun, held] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  kit.before['vm.create'] = () => (begun.resolve(), held.promise)
  const deploying = kit.deploy()
  await begun.promise
  const underway = { state: 'starting', message: 'its first deploy is under way' }
  expect(await reportOf(kit)).toMatchObject({ ...underway, isDeploying: true })
  expect(await kit.view()).toMatchObject(underway)
  held.reject(new Error('no room'))
  await expect(deploying).rejects.toThrow('no room')
  expect(await reportOf(kit)).not.toHaveProperty('isDeploying')
  expect((await kit.view()).state).toBe('unfinished')
})

describe('probes', () => {
  /** Publishes the port of a local server, which stands for the project's. */
  async function publish(kit: ProjectsKit) {
    const server = createServer((socket) => {
      service.connections++
      socket.on('error', () => {}).resume()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const { port } = server.address() as AddressInfo
    const at = { address: '127.0.0.1', host: '127.0.0.1', ports: [`${port}:5432/tcp`] }
    kit.lan.vms = [{ vm: name, ...at, names: [], urls: [], standbys: [], notes: [] }]
    const service = {
      ...{ label: `port ${port}`, connections: 0 },
      close: () => void server.close(),
      open: () => once(server.listen(port, '127.0.0.1'), 'listening'),
    }
    return service
  }

  async function startAnswering(probeSeconds?: number) {
    const kit = await start(probeSeconds)
    const service = await publish(kit)
    await kit.until(async () =>
      expect((await recordOf(kit)).answered).toHaveProperty([service.label]),
    )
    return { kit, service }
  }

  it('a port that stops answering is a failure until it answers again', async () => {
    const { kit, service } = await startAnswering()
    service.close()
    const message = saying(`clients get no answer from ${service.label}. To do: `)
    await untilReported(kit, { state: 'degraded', message, dependsOn: ['unreachable'] })
    const { state, notes } = await kit.view()
    expect([state, notes]).toEqual(['degraded', [saying('to try again: mycelium restart shop')]])
    await service.open()
    await untilReported(kit, { state: 'running' })
    expect(kit.history.join()).toMatch(
      /shop answers again\. Its clients waited at least \d\d s, and its last/,
    )
  })

  it('a restored project is silent from before it has an address until it answers', async () => {
    const kit = await start()
    const service = await publish(kit)
    service.close()
    const [published] = kit.lan.vms
    kit.lan.vms = [{ ...published!, address: undefined }]
    await untilReported(kit, { state: 'degraded' })
    kit.lan.vms = [published!]
    const heldAt = kit.clock.now()
    await kit.until(() => expect(kit.clock.now()).toBeGreaterThan(heldAt + 100_000))
    expect(kit.history.join()).not.toContain('answers again')
    await service.open()
    const unknown =
      /clients waited is unknown, .* It was at least \d{3,} s, and perhaps much longer/
    await kit.until(() => expect(kit.history.join()).toMatch(unknown))
  })

  it('a silence during a change is no failure yet, but is marked for the alerts', async () => {
    const { kit, service } = await startAnswering()
    await changeRecord(kit, { stage: 'deploying', pending: {} })
    expect(await reportOf(kit)).not.toHaveProperty('isSilent')
    service.close()
    await untilReported(kit, { state: 'starting', isSilent: true })
  })

  it('a port that answers gets one connection in each interval', async () => {
    const { kit, service } = await startAnswering()
    const [from, before] = [kit.clock.now(), service.connections]
    await expectQuiet(kit, 5 * ROUND_INTERVAL_MS)
    const rounds = (kit.clock.now() - from) / ROUND_INTERVAL_MS
    expect(service.connections - before).toBeLessThanOrEqual(rounds + 2)
  })

  it('the setting probeSeconds shortens that interval', async () => {
    const { kit, service } = await startAnswering(5)
    const [from, before] = [kit.clock.now(), service.connections]
    await kit.until(() => expect(service.connections).toBeGreaterThan(before + 9))
    expect(kit.clock.now() - from).toBeLessThan(8 * ROUND_INTERVAL_MS)
  })

  it('a target that no node reaches is a finding, and the others are probed', async () => {
    const kit = await start()
    kit.lan.routes = [{ vm: name, names: ['shop.local'], isPublic: false }]
    kit.lan.shared = { holder: OTHER, address: '203.0.113.9', notes: [] }
    await changeRecord(kit, { https: SITE, answered: { 'https://shop.local': [] } })
    const service = await publish(kit)
    const answered = { 'https://shop.local': [], [service.label]: [] }
    await kit.until(async () => expect((await recordOf(kit)).answered).toEqual(answered))
    expect(findingsOf(kit)).toMatchObject([
      { name: 'unprobed', message: saying('shop answers at https://shop.local') },
    ])
  })

  it('a port that a label calls optional is neither awaited nor a finding', async () => {
    const kit = await start()
    const labels = { 'mycelium.optional-ports': '1024-65535' }
    await kit.finish(kit.deploy(sourceOf({ db: { labels }, web: {} })))
    await untilReported(kit, { state: 'running' })
    const service = await publish(kit)
    service.close()
    await changeRecord(kit, { unused: [service.label] })
    expect(findingsOf(kit)).toEqual([])
    await changeRecord(kit, { unused: [] })
    await expectQuiet(kit, 3 * ROUND_INTERVAL_MS)
  })

  it('the finding of an unused port ends when the port is no longer published', async () => {
    const kit = await start()
    await changeRecord(kit, { unused: ['port 21'] })
    await kit.until(async () => expect((await recordOf(kit)).unused).toEqual([]))
  })

  it('a port that has never answered is awaited once, and is then a finding', async () => {
    const kit = await start()
    const service = await publish(kit)
    service.close()
    const message = saying(`clients get no answer yet from ${service.label}`)
    await untilReported(kit, { state: 'starting', isSilent: true, message })
    await kit.until(async () => expect((await recordOf(kit)).unused).toEqual([service.label]))
    kit.engine.change('db', { StartedAt: '2031-01-01T00:00:00Z' })
    await expectQuiet(kit)
    expect(findingsOf(kit)).toMatchObject([{ name: 'port-unused', kind: { severity: 'warning' } }])
    expect((await kit.view()).notes).toEqual([saying(`ever answered at ${service.label}.`)])
    await service.open()
    await kit.until(async () => expect((await kit.view()).notes).toEqual([]))
    expect(kit.history.join()).not.toContain('answers again')
  })

  it('a new prober expects what has answered an earlier one', async () => {
    const kit = await start()
    const service = await publish(kit)
    service.close()
    await changeRecord(kit, { unused: [service.label] })
    await expectQuiet(kit)
    await kit.until(async () => {
      // A round that began before the change may have written its own memory.
      await changeRecord(kit, { answered: { [service.label]: [] } })
      expect((await reportOf(kit)).state).toBe('degraded')
    })
  })

  it('the port of a service that has exited by itself need not answer', async () => {
    const { kit, service } = await startAnswering()
    kit.engine.change('db', { Status: 'exited', ExitCode: 0 })
    await kit.until(() => expect(JSON.stringify(kit.component.offers?.())).toContain('"done"'))
    service.close()
    await expectQuiet(kit)
  })

  it('an address that nobody holds is a failure, even if it has never answered', async () => {
    const kit = await start()
    kit.lan.routes = [{ vm: name, names: ['shop.local'], isPublic: false }]
    kit.lan.shared = { notes: [] }
    await changeRecord(kit, { https: SITE })
    const message = saying('no machine holds the address of https://shop.local')
    await untilReported(kit, { state: 'degraded', message })
  })

  it('a silence in the first deploy is no outage', async () => {
    const kit = await start()
    kit.lan.routes = [{ vm: name, names: ['shop.local'], isPublic: false }]
    kit.lan.shared = { notes: [] }
    await changeRecord(kit, { https: SITE, stage: 'deploying' })
    const end = kit.clock.now() + 2 * PATIENCE_MS
    await kit.until(() => expect(kit.clock.now()).toBeGreaterThan(end))
    const report = await reportOf(kit)
    expect(report).toMatchObject({ state: 'starting', message: 'its first deploy is not finished' })
    expect(report).not.toHaveProperty('isSilent')
  })

  it("the guest's host leaves the probes to another machine on that subnet", async () => {
    const probes = (subnet: string) => ({
      ...{ service: 'mycelium-probes', details: { subnets: [subnet] } },
      ...{ node: OTHER, endpoints: [], isReached: true },
    })
    const kit = await start()
    kit.offers = [probes('127.0.0.2/8')]
    const service = await publish(kit)
    await expectQuiet(kit, 3 * ROUND_INTERVAL_MS)
    expect(service.connections).toBe(0)
    kit.offers = [probes('192.0.2.1/24')]
    await kit.until(() => expect(service.connections).toBeGreaterThan(0))
  })
})
