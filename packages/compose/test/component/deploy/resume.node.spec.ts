/** Tests that the network ends each change whose command has gone, and what the history says. */
import { ConflictError } from '@mycelium/component'
import { describe, expect, it } from 'vitest'
import { ProjectStore } from '../../../src/component/store.ts'
import { contentOf } from '../../engine/engine-kit.ts'
import { deployed, name, ProjectsKit, useSharedState } from '../projects-kit.ts'
import { dieBefore, dieInCompose, reconciled, stateOf, version } from './changes-kit.ts'

useSharedState()

const RESUMED = ' The network finished that after an interruption.'
const KEEP_DATA = 'mycelium rollback shop --keep-data'
const ROLLED_BACK = /^snapshot\.rollback: .* to deploy-1, with its data\. All .* since 20.* UTC was/

const verdictOf = async (kit: ProjectsKit): Promise<string | undefined> =>
  (await kit.component.survey?.({ signal: new AbortController().signal }))?.[0]?.message

describe('an interrupted deploy', () => {
  it('is finished from the disk, with its ports', async () => {
    const kit = await deployed(version(1))
    dieInCompose(kit)
    await expect(kit.deploy(version(2))).rejects.toThrow('killed')
    expect(stateOf(kit)).toBe('web:2#0 created 81')
    expect(JSON.stringify(await new ProjectStore(kit.deps).get(name, {}))).not.toContain('web:2')
    expect(await reconciled(kit)).toEqual([
      `project.deploy: The project shop was deployed.${RESUMED}`,
    ])
    expect([stateOf(kit), (await kit.view()).state]).toEqual(['web:2#0 running 82', 'running'])
    await kit.until(async () => {
      const { lines } = await kit.run('project.deploy-log', { name })
      expect(lines[0]).toBe('continuing the interrupted deploy')
    })
  })

  it('is undone with all data if it cannot be finished', async () => {
    const kit = await deployed(version(1))
    dieInCompose(kit)
    await expect(kit.deploy(version(2))).rejects.toThrow('killed')
    kit.engine.data = 'kept'
    kit.engine.onCompose = () =>
      kit.engine.files.get('compose')!.includes('web:2') ? 'it is broken' : undefined
    expect(await reconciled(kit)).toEqual([
      expect.stringMatching(/^project\.deploy-undone: /),
      expect.stringContaining('to its previous version, keeping its data'),
    ])
    expect([stateOf(kit), (await kit.view()).state]).toEqual(['web:1#0 running 81 kept', 'running'])
  })

  it('leaves the running version alone if its files have not arrived', async () => {
    const kit = await deployed(version(1))
    await kit.deploy(version(2))
    kit.answers.shift = () => kit.killCommands()
    const archives = [{ name: 'web.tar', ...contentOf(Buffer.from('an image')) }]
    await expect(kit.deploy(version(3, { archives }))).rejects.toThrow('killed')
    expect(await reconciled(kit)).toEqual([expect.stringMatching(/^project\.deploy-undone: /)])
    expect([stateOf(kit), (await kit.view()).state]).toEqual(['web:2#0 running 82', 'running'])
  })

  it('is reported if it has stored no order', async () => {
    const kit = await deployed(version(1))
    dieBefore(kit, 'vm.change')
    await expect(kit.deploy(version(2), { cpus: 3 })).rejects.toThrow('killed')
    expect(await reconciled(kit)).toEqual([expect.stringContaining('before it changed services')])
    expect(stateOf(kit)).toBe('web:1#0 running 81')
  })

  it('publishes nothing that was written into its order in the guest', async () => {
    const kit = await deployed(version(1))
    dieInCompose(kit)
    await expect(kit.deploy(version(2))).rejects.toThrow('killed')
    const { files } = kit.engine
    files.set('order', files.get('order')!.replace(':82:82', ':89:82'))
    await reconciled(kit)
    expect(stateOf(kit)).toBe('web:1#0 running 81')
  })

  it('gives way to a command while it hangs', async () => {
    const kit = await deployed(version(1))
    dieInCompose(kit)
    await expect(kit.deploy(version(2))).rejects.toThrow('killed')
    let hangs = false
    kit.engine.onCompose = () => (hangs ? undefined : new Promise(() => (hangs = true)))
    await kit.component.start?.({ signal: new AbortController().signal })
    await kit.until(() => expect(hangs).toBe(true))
    await kit.finish(kit.disks.revert(name, {}))
    expect(stateOf(kit)).toBe('web:1#0 running 81')
  })
})

it('finishes an interrupted update', async () => {
  const kit = await deployed(version(1))
  kit.engine.outdated.add('web:1')
  dieInCompose(kit)
  await expect(kit.run('project.update', { name, only: 'images' })).rejects.toThrow('killed')
  expect(await reconciled(kit)).toEqual([`project.update: The project shop was updated.${RESUMED}`])
  expect(stateOf(kit)).toBe('web:1#1 running 81')
})

describe('an interrupted rollback', () => {
  async function atSecondVersion(): Promise<ProjectsKit> {
    const kit = await deployed(version(1))
    await kit.deploy(version(2))
    kit.engine.data = 'new'
    return kit
  }

  it('is reported and published, and drops nothing a second time', async () => {
    const kit = await atSecondVersion()
    kit.vmDisks.onRollBack = (isDone) => isDone && kit.killCommands()
    await expect(kit.disks.rollBack(name, 'deploy-1', kit.options)).rejects.toThrow('killed')
    kit.engine.data = 'later'
    expect(await reconciled(kit)).toEqual([expect.stringMatching(ROLLED_BACK)])
    expect(stateOf(kit)).toBe('web:1#0 running 81 later')
  })

  it('keeps the data if it has not reached the guest', async () => {
    const kit = await atSecondVersion()
    kit.vmDisks.onRollBack = () => kit.killCommands()
    await expect(kit.disks.rollBack(name, 'deploy-1', kit.options)).rejects.toThrow('killed')
    expect(await reconciled(kit)).toEqual([expect.stringMatching(/^project\.rollback-failed: /)])
    expect(stateOf(kit)).toBe('web:2#0 running 82 new')
  })

  it('is reported by a deploy that comes first', async () => {
    const kit = await atSecondVersion()
    kit.vmDisks.onRollBack = (isDone) => isDone && kit.killCommands()
    await expect(kit.disks.rollBack(name, 'deploy-1', kit.options)).rejects.toThrow('killed')
    await kit.deploy(version(3))
    expect([...kit.events.values()].at(-2)).toMatch(ROLLED_BACK)
  })

  it.each([
    ['an update', 'web:2#0 running 82', (kit: ProjectsKit) => kit.run('project.update', { name })],
    ['a revert', 'web:1#0 running 81', (kit: ProjectsKit) => kit.disks.revert(name, {})],
  ])('is published before %s that comes first', async (_, state, change) => {
    const kit = await deployed(version(1))
    for (const number of [2, 3]) await kit.deploy(version(number))
    kit.vmDisks.onRollBack = (isDone) => isDone && kit.killCommands()
    await expect(kit.disks.rollBack(name, 'deploy-2', kit.options)).rejects.toThrow('killed')
    await kit.finish<unknown>(change(kit))
    expect(stateOf(kit)).toBe(state)
  })

  it('is published before a deploy, whose revert then has the ports of its version', async () => {
    const kit = await atSecondVersion()
    kit.vmDisks.onRollBack = (isDone) => isDone && kit.killCommands()
    await expect(kit.disks.rollBack(name, 'deploy-1', kit.options)).rejects.toThrow('killed')
    await kit.deploy(version(3))
    await kit.disks.revert(name, {})
    expect(stateOf(kit)).toBe('web:1#0 running 81')
  })

  it.each(['in Compose', 'before the ports'])('that keeps data runs once: %s', async (when) => {
    const kit = await atSecondVersion()
    if (when === 'in Compose') dieInCompose(kit)
    else dieBefore(kit, 'house.publish')
    await expect(kit.disks.revert(name, kit.options)).rejects.toThrow('killed')
    const end = when === 'in Compose' ? RESUMED : ''
    expect(await reconciled(kit, 2)).toEqual([expect.stringMatching(`keeping its data.${end}$`)])
    expect(stateOf(kit)).toBe('web:1#0 running 81 new')
  })
})

it('a rollback says which of its steps it waits for', async () => {
  const kit = await deployed(version(1))
  await kit.deploy(version(2))
  const [composed, published] = [Promise.withResolvers<undefined>(), Promise.withResolvers<void>()]
  kit.engine.onCompose = () => composed.promise
  kit.before['house.publish'] = () => published.promise
  const done = kit.disks.revert(name, { onProgress: (line) => kit.lines.push(line) })
  await kit.untilSaid('waiting for the engine of shop to replace its services')
  composed.resolve(undefined)
  await kit.untilSaid('waiting for the gateways to publish the ports of shop')
  published.resolve()
  await kit.finish(done)
})

describe('a bad deploy', () => {
  it('that has not got its ports is passed over by the revert of the next', async () => {
    const kit = await deployed(version(1))
    kit.before['house.publish'] = () => Promise.reject(new ConflictError('the port is taken'))
    await expect(kit.deploy(version(2))).rejects.toThrow('is taken')
    delete kit.before['house.publish']
    await kit.deploy(version(3))
    await kit.disks.revert(name, {})
    expect(stateOf(kit)).toBe('web:1#0 running 81')
  })

  it('is a failure in the history, and is answered with the way back that keeps data', async () => {
    const kit = await deployed(version(1))
    kit.before['house.publish'] = () => kit.engine.change('web', { Status: 'exited', ExitCode: 1 })
    expect((await kit.deploy(version(2))).project.notes.at(-1)).toContain(KEEP_DATA)
    delete kit.before['house.publish']
    expect([...kit.events.values()].at(-1)).toBe(
      'project.deploy-failed: The deploy of shop ended with a failed service.',
    )
    const details = { failed: ['web'] }
    kit.offers.push({ service: 'mycelium-project.shop', isReached: true, details } as never)
    expect(await verdictOf(kit)).toMatch(new RegExp(`To do: .*${KEEP_DATA}$`))
    await kit.disks.revert(name, {})
    expect(await verdictOf(kit)).toContain('To do: see mycelium logs')
  })

  it('names that way after an error, and in its log', async () => {
    const kit = await deployed(version(1))
    kit.before['house.publish'] = () => Promise.reject(new ConflictError('the port is taken'))
    await expect(kit.deploy(version(2))).rejects.toThrow('is taken')
    expect(await verdictOf(kit)).toContain(KEEP_DATA)
    expect((await kit.run('project.deploy-log', { name })).lines.slice(-2)).toEqual([
      expect.stringContaining(KEEP_DATA),
      'error: the port is taken',
    ])
  })

  it('leaves nothing unfinished if it has touched no service', async () => {
    const kit = await deployed(version(1))
    kit.engine.unknown.add('web:2')
    await expect(kit.deploy(version(2))).rejects.toThrow('cannot be pulled')
    expect([...kit.events.values()].at(-1)).toBe(
      'project.deploy-failed: The deploy of shop failed.',
    )
    expect((await kit.view()).state).toBe('running')
  })
})

describe('after a bad deploy', () => {
  async function deployBad(kit: ProjectsKit, number: number): Promise<void> {
    kit.before['house.publish'] = () => kit.engine.change('web', { Status: 'exited', ExitCode: 1 })
    await kit.deploy(version(number))
    delete kit.before['house.publish']
  }

  async function atBadVersion(): Promise<ProjectsKit> {
    const kit = await deployed(version(1))
    await deployBad(kit, 2)
    return kit
  }

  /** Moves the end of the last change a day into the past. */
  async function age({ deps }: ProjectsKit): Promise<void> {
    const records = new ProjectStore(deps)
    const record = await records.get(name, {})
    const ending = { ...record.ending!, at: record.ending!.at - 86_400_000 }
    await records.change(record, () => ({ ending }), {})
  }

  async function reverted(kit: ProjectsKit): Promise<string> {
    await kit.disks.revert(name, {})
    return stateOf(kit)
  }

  it('further bad ones keep the way to the last good version', async () => {
    const kit = await atBadVersion()
    for (const number of [3, 4]) await deployBad(kit, number)
    expect(await reverted(kit)).toBe('web:1#0 running 81')
  })

  it.each([undefined, 'it is broken'])('an update keeps it too (Compose: %s)', async (error) => {
    const kit = await atBadVersion()
    kit.engine.outdated.add('web:2')
    kit.engine.onCompose = () => error
    await Promise.allSettled([kit.run('project.update', { name, only: 'images' })])
    kit.engine.onCompose = () => undefined
    expect(await reverted(kit)).toBe('web:1#0 running 81')
  })

  it('an interrupted update of it still belongs to its Compose file', async () => {
    const kit = await atBadVersion()
    kit.engine.outdated.add('web:2')
    dieInCompose(kit)
    await expect(kit.run('project.update', { name, only: 'images' })).rejects.toThrow('killed')
    await reconciled(kit)
    expect((await kit.run('project.file', { name })).files[0]?.text).toBe('# version 2\n')
  })

  it('one that fails halfway keeps it too', async () => {
    const kit = await atBadVersion()
    kit.engine.onCompose = (words) => (words.includes('--no-start') ? undefined : 'it is broken')
    await expect(kit.deploy(version(3))).rejects.toThrow('it is broken')
    kit.engine.onCompose = () => undefined
    expect((await kit.view()).state).toBe('unfinished')
    expect(await reverted(kit)).toBe('web:1#0 running 81')
  })

  it('a deploy of the good version can be undone', async () => {
    const kit = await atBadVersion()
    await kit.deploy(version(1))
    expect(await reverted(kit)).toBe('web:2#0 running 82')
  })

  it.each(['has recovered', 'was left for long'])('a version that %s is kept', async (what) => {
    const kit = await atBadVersion()
    if (what === 'has recovered') kit.engine.change('web', { Status: 'running' })
    else await age(kit)
    await deployBad(kit, 3)
    expect(await reverted(kit)).toBe('web:2#0 running 82')
  })

  it('a failure long after a recovery is not blamed on it', async () => {
    const kit = await atBadVersion()
    kit.engine.change('web', { Status: 'running' })
    await age(kit)
    kit.seesOwnOffers = true
    await reconciled(kit)
    const records = new ProjectStore(kit.deps)
    await kit.until(async () =>
      expect((await records.get(name, {})).hasFailedChange).not.toBe(true),
    )
    kit.engine.change('web', { Status: 'exited', ExitCode: 1 })
    await kit.until(async () => expect(await verdictOf(kit)).toContain('To do: see mycelium logs'))
  })
})

it('gives back the Compose file of the running version, also after a revert', async () => {
  const kit = await deployed(version(1))
  const textOf = async () => (await kit.run('project.file', { name })).files[0]?.text
  await kit.deploy(version(2))
  await kit.deploy(version(2, { originals: [{ path: 'compose.yaml', text: '# edited\n' }] }))
  expect([await textOf(), await kit.disks.revertsTo(name, {})]).toEqual(['# edited\n', 'older'])
  await kit.disks.revert(name, {})
  expect([await textOf(), await kit.disks.revertsTo(name, {})]).toEqual(['# version 1\n', 'newer'])
  expect(kit.engine.files.get('compose.yaml')).toBe('# version 1\n')
  await kit.disks.revert(name, {})
  expect([...kit.events.values()].at(-1)).toContain('to its newer version, keeping its data')
})

it('publishes the ports and names of a restored project', async () => {
  const kit = new ProjectsKit()
  kit.lan.range = 'dhcp'
  const { localNames: names } = await kit.run('project.https', { name })
  const https = {
    choice: { routes: ['443'], isPublic: true, keepsPorts: false },
    routes: [{ names, path: '', service: 'web', port: 443, isTls: true }],
    isPassedThrough: true,
  }
  await kit.deploy(version(1, { https }))
  const [[template], before] = [await kit.disks.templates({}), structuredClone(kit.lan)]
  await kit.disks.erase(name, {})
  kit.lan.routes = []
  await kit.disks.createFrom(template!, { sizeBytes: 0, fill: async () => {} }, {})
  expect(await verdictOf(kit)).toContain('are not published. To do: wait')
  expect(await reconciled(kit)).toEqual([expect.stringMatching(/^project\.restore: /)])
  expect(kit.lan).toEqual(before)
})

it('reports the boot of a guest on another machine', async () => {
  const kit = await deployed()
  kit.changeVm({ node: kit.vm!.hosts[1] })
  kit.isEngineReached = false
  kit.consoleLines.push('guest: the disks are mounted')
  const done = kit.deploy()
  await kit.untilSaid(`the guest of shop on ${kit.vm!.node}: the disks are mounted`)
  kit.isEngineReached = true
  await kit.finish(done)
})
