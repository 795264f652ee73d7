import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { nodeIdOf } from '@mycelium/identity'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ProjectStore } from '../../../src/component/store.ts'
import { PROJECTS_PREFIX, type ProjectView } from '../../../src/component/commands.ts'
import type { Vm } from '../../../src/component/context.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { PROJECT_KEY } from '../../../src/component/secret.ts'
import { deployed, name, ProjectsKit, SHOP, useSharedState } from '../projects-kit.ts'
import { frame } from '../fake-engine.ts'

useSharedState()

const conditionsOf = ({ project }: { project: ProjectView }): string[] =>
  project.services.map((one) => `${one.name} ${one.condition}`)
const WITH_PORT = { ...SHOP, ports: [{ service: 'web', port: 80, protocol: 'tcp' }] } as const

describe('stop, start and restart', () => {
  it('affect only the named services', async () => {
    const kit = await deployed()
    const only = { name, services: ['web'] }
    const [db] = (await kit.view()).services
    expect(conditionsOf(await kit.run('project.stop', only))).toEqual(['db running', 'web stopped'])
    const [, web] = (await kit.run('project.start', only)).project.services
    const { services } = (await kit.run('project.restart', only)).project
    expect(services[0]).toEqual(db)
    expect(services[1]?.startedAt).not.toBe(web?.startedAt)
    expect(kit.changes).toEqual([])
  })

  it('stop the services before the guest, which then rejects commands until started', async () => {
    const kit = await deployed()
    kit.engine.onCompose = ([verb = '']) => void kit.changes.push(verb)
    expect((await kit.run('project.stop', { name })).project).toMatchObject({
      state: 'stopped',
      notes: ['To start it: mycelium start shop'],
    })
    await expect(kit.run('project.logs', { name })).rejects.toThrow('shop is stopped')
    expect((await kit.run('project.start', { name })).project.state).toBe('running')
    expect(kit.changes).toEqual(['stop', 'vm.stop', 'vm.start', 'up'])
  })

  it('stop a guest whose engine is broken', async () => {
    const kit = await deployed()
    kit.isEngineReached = false
    expect((await kit.run('project.stop', { name })).project.state).toBe('stopped')
    expect(kit.lines).toEqual([expect.stringContaining('its services will stop with its guest')])
  })
})

it('update renews the system, the images, or both', async () => {
  const kit = await deployed(sourceOf({ db: {}, web: { image: 'web:1' } }))
  const update = async (only?: 'images' | 'system'): Promise<string[]> => {
    kit.engine.outdated.add('web:1')
    return (await kit.run('project.update', { name, only })).changes
  }
  expect(await update('system')).toEqual(['the guest has a newer system or newer devices'])
  expect(await update('images')).toEqual(['service web: replaced'])
  expect(await update()).toEqual([
    'the guest has a newer system or newer devices',
    'service web: replaced',
  ])
  const offline = Object.assign(new Error('no mirror'), { code: 'ERR_IMAGES_GUEST' })
  kit.before['vm.change'] = () => Promise.reject(offline)
  await expect(update()).rejects.toThrow(/no mirror; .* update shop --only images$/)
})

it('rm needs --volumes, and completes an interrupted removal', async () => {
  const kit = await deployed(WITH_PORT)
  await expect(kit.run('project.remove', { name })).rejects.toThrow('rm shop --volumes')
  expect(kit.changes).toEqual([])
  kit.before['vm.delete'] = () => Promise.reject(new Error('cut off'))
  await expect(kit.run('project.remove', { name, volumes: true })).rejects.toThrow('cut off')
  expect((await kit.view()).state).toBe('unfinished')
  await expect(kit.run('project.start', { name })).rejects.toThrow('is being removed')
  await expect(kit.deploy()).rejects.toThrow('is being removed')
  delete kit.before['vm.delete']
  await kit.run('project.remove', { name, volumes: true })
  expect([kit.vm, kit.lan.vms]).toEqual([undefined, []])
  await expect(kit.view()).rejects.toThrow('there is no project shop')
})

it('logs and exec relay the output of services', async () => {
  const kit = await deployed()
  await kit.run('project.logs', { name, services: ['db'] })
  expect(kit.messages.splice(0)).toEqual([
    { type: 'log', service: 'db', stream: 'stdout', line: 'db says hello' },
  ])
  kit.answers.push({ type: 'resize', rows: 5, columns: 9 }, Buffer.from('input\n'))
  const done = await kit.run('project.exec', { name, service: 'db', command: ['head'] })
  expect(done).toEqual({ exitCode: 7 })
  expect(kit.engine.terminalSizes).toEqual(['5x9'])
  expect(kit.messages).toEqual([
    { type: 'output', stream: 'stdout' },
    'input\n',
    { type: 'output', stream: 'stderr' },
    'done\n',
  ])
})

describe('a command that waits', () => {
  it.each([
    ['project.stop', 'vm.stop', 'the guest of shop to shut down'],
    ['project.stop', 'compose', 'the services of shop to stop'],
    ['project.restart', 'compose', 'the services of shop to restart'],
    ['project.restart', 'house.list', 'the state of shop'],
    ['project.update', 'vm.change', 'the newest system for shop'],
    ['project.remove', 'house.unpublish', 'the gateways to close the ports of shop'],
    ['project.remove', 'vm.delete', 'the disks of shop to be deleted'],
    ['project.failover', 'vm.failover', 'another machine to take shop over'],
    ['project.logs', 'vm.show', 'the shared state'],
    ['project.deploy', 'compose', 'the engine of shop to apply the project'],
    ['project.deploy', 'house.unpublish', 'the gateways to publish the ports of shop'],
  ] as const)('reports the step within 2 s: %s at %s', async (command, step, awaited) => {
    const kit = await deployed(WITH_PORT, { survive: 'disk' })
    let said: string | undefined
    const take2Seconds = (): undefined => {
      kit.clock.advance(2_000)
      said ??= kit.lines.at(-1)
    }
    if (step === 'compose') kit.engine.onCompose = take2Seconds
    else kit.before[step] = take2Seconds
    await kit.run(command, { name, volumes: true, source: sourceOf({ db: {} }) } as never)
    expect(said).toBe(`waiting for ${awaited}`)
  })

  it('reports waiting for a guest that is not running, then for its engine', async () => {
    const kit = await deployed()
    kit.changeVm({ state: 'lost', message: 'nobody runs it' })
    kit.isEngineReached = false
    const done = kit.run('project.logs', { name })
    await kit.untilSaid('waiting for the guest of shop: nobody runs it')
    kit.changeVm({ state: 'running' })
    await kit.untilSaid('waiting for the engine of shop')
    kit.isEngineReached = true
    await kit.finish(done)
    expect(kit.messages).toHaveLength(2)
  })

  it('reports waiting for another command on the project, and runs after it', async () => {
    const kit = await deployed()
    const [reached, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    kit.before['vm.stop'] = () => (reached.resolve(), released.promise)
    const stopped = kit.run('project.stop', { name })
    await reached.promise
    const started = kit.run('project.start', { name })
    await kit.untilSaid('waiting for another command that changes shop').finally(released.resolve)
    await Promise.all([stopped, started])
    expect(kit.changes).toEqual(['vm.stop', 'vm.start'])
  })
})

describe('the failover drill', () => {
  it.each<[Partial<Vm>, string]>([
    [{ survive: 'restart' }, 'this would empty its volumes'],
    [{ state: 'lost' }, 'nothing was killed, because shop is lost'],
    [{ backups: 0, protectedBy: [], isProtected: false }, 'without a standby'],
  ])('refuses to run on a project with %j', async (change, message) => {
    const kit = await deployed()
    kit.changeVm(change)
    await expect(kit.run('project.failover', { name })).rejects.toThrow(message)
    expect(kit.changes).toEqual([])
  })

  it('passes if the connection and the services survive', async () => {
    const kit = await deployed()
    const report = await kit.finish(kit.run('project.failover', { name }))
    expect(report).toMatchObject({ ok: true, from: kit.self, failures: [] })
    expect(kit.changes).toEqual(['vm.failover'])
  })

  it('reports a broken connection and each affected service', async () => {
    const kit = await deployed()
    kit.before['vm.failover'] = () => {
      kit.engine.disconnect()
      kit.engine.change('db', { StartedAt: 'later' })
      kit.engine.change('web', { Status: 'exited', ExitCode: 1 })
    }
    expect(await kit.finish(kit.run('project.failover', { name }))).toMatchObject({
      ok: false,
      failures: ['the connection to it ended', 'db was restarted', 'web is failed'],
    })
  })

  it('allows a reboot with --survive disk, but reports ports that stop responding', async () => {
    const kit = await deployed(WITH_PORT, { survive: 'disk' })
    const server = createServer((socket) => socket.on('error', () => {}).end())
    onTestFinished(() => void server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    kit.lan.vms[0]!.urls = [url, url.replace('http', 'udp')]
    kit.before['vm.failover'] = () => {
      kit.engine.change('db', { StartedAt: 'later' })
      // The port stays taken, so that no other test can get it.
      server.removeAllListeners('connection').on('connection', (one) => one.resetAndDestroy())
    }
    const done = kit.run('project.failover', { name })
    const skipWait = (): void => {
      if (kit.lines.includes(`waiting for ${url} to answer again`)) kit.clock.advance(120_000)
    }
    const { urls, failures } = await kit.finish(done, skipWait)
    // On a very busy machine the port may be too slow to count as answering before.
    expect(failures).toEqual(urls.map(() => `${url} no longer responds`))
  })
})

describe('in the background', () => {
  const start = (kit: ProjectsKit): unknown =>
    kit.component.start?.({ signal: new AbortController().signal })
  const healthOf = (kit: ProjectsKit): unknown =>
    kit.component.offers?.().find(({ service }) => service === `mycelium-project.${name}`)?.details

  it('health is published, and shown when the engine is unreachable', async () => {
    const kit = await deployed()
    await start(kit)
    await kit.until(() => expect(healthOf(kit)).toEqual({ running: ['db', 'web'] }))
    kit.engine.change('db', { Status: 'restarting' })
    await kit.until(() => expect(healthOf(kit)).toEqual({ restarting: ['db'], running: ['web'] }))
    kit.isEngineReached = false
    expect((await kit.view()).notes).toEqual([expect.stringContaining('engine does not answer')])
    const offers = kit.component.offers?.() ?? []
    kit.offers = offers.map((one) => ({ ...one, node: kit.self, endpoints: [], isReached: true }))
    expect(conditionsOf({ project: await kit.view() })).toEqual(['db restarting', 'web running'])
    kit.changeVm({ isProtected: false })
    await kit.component.refresh?.()
    expect(kit.component.status?.().fields).toEqual({ projects: 'shop: degraded, not protected' })
    await kit.run('project.remove', { name, volumes: true })
    await kit.until(() => expect(healthOf(kit)).toBeUndefined())
  })

  it('a watcher goes on until its successor publishes the health', async () => {
    const kit = await deployed()
    await start(kit)
    await kit.until(() => expect(healthOf(kit)).toBeDefined())
    const record = await new ProjectStore(kit.deps).get(name, {})
    const lowest = nodeIdOf(new Uint8Array(32))
    const origin = { node: lowest, endpoints: [], isReached: true }
    const keys = { ...record.keys, [origin.node]: record.keys[kit.self]! }
    await new ProjectStore(kit.deps).change(record, () => ({ keys }), {})
    kit.offers = [{ service: 'mycelium-projects', ...origin }]
    const end = kit.clock.now() + 10_000
    await kit.until(() => expect(kit.clock.now()).toBeGreaterThan(end))
    expect(healthOf(kit)).toBeDefined()
    kit.offers.push({ service: `mycelium-project.${name}`, ...origin })
    await kit.until(() => expect(healthOf(kit)).toBeUndefined())
  })

  it('a new full node gets the key, which until then only this node has', async () => {
    const kit = await deployed()
    await start(kit)
    const onlyHere = (): unknown => kit.component.irreplaceable?.()
    await kit.until(async () => expect(await onlyHere()).toEqual(['the key of the project shop']))
    await kit.addFullNode(PROJECT_KEY)
    await kit.until(async () => expect(await onlyHere()).toEqual([]))
  })

  it('a record without a valid signature is left alone, and reported as invalid', async () => {
    const kit = new ProjectsKit()
    const put = { type: 'put', key: PROJECTS_PREFIX + name, value: Uint8Array.of(1) } as const
    await kit.state.transact({ compare: [], success: [put] })
    expect(await kit.run('project.list', {})).toEqual({ projects: [] })
    await expect(kit.deploy()).rejects.toThrow(/^the record at \S+ is not valid/)
  })
})

it('logs skips a damaged record with a note, and goes on after it', async () => {
  const kit = await deployed()
  const usual = kit.engine.logOf
  kit.engine.logOf = (service, query) => {
    if (service !== 'db') return usual(service, query)
    // The second of four records is torn. A tail is found from the end, and fails there too.
    const tail = Number(query.get('tail') ?? 'all')
    const damage = frame(3, 'Error grabbing logs: log message is too large\n')
    const lineOf = (second: number) =>
      frame(1, `2030-01-01T00:00:0${second}.000000000Z ${second}\n`)
    if (Number.isNaN(tail)) return Buffer.concat([lineOf(1), damage])
    return tail > 2 ? damage : Buffer.concat([3, 4].slice(2 - tail).map(lineOf))
  }
  await kit.run('project.logs', { name })
  expect(JSON.stringify(kit.messages)).toMatch(
    /"1".*"\(the log is damaged here[^"]*too large\)".*"3".*"4".*web says hello/,
  )
})

it('a list that awaits the boot ends when the engine has started the services', async () => {
  const kit = await deployed()
  kit.changeVm({ state: 'starting' })
  const listed = kit.run('project.list', { name, awaitsBoot: true })
  const end = kit.clock.now() + 10_000
  await kit.until(() => expect(kit.clock.now()).toBeGreaterThan(end))
  kit.changeVm({ state: 'running' })
  expect((await kit.finish(listed)).projects).toMatchObject([{ state: 'running' }])
})
