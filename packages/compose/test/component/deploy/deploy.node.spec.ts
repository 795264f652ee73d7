import type { Actor } from '@mycelium/component'
import { describe, expect, it } from 'vitest'
import { createRecord } from '../../../src/component/project-ca.ts'
import { ProjectStore } from '../../../src/component/store.ts'
import type { ProjectPort, ProjectSource } from '../../../src/core/model/project-source.ts'
import { contentOf, sourceOf } from '../../engine/engine-kit.ts'
import { deployed, name, OTHER, ProjectsKit, SHOP, useSharedState } from '../projects-kit.ts'

useSharedState()

const UNPROTECTED = {
  protectedBy: [],
  isProtected: false,
  message: 'unprotected: its standby is being filled',
}
const CHECKED = sourceOf({ db: { healthcheck: {} } })

describe('a new project', () => {
  it('is planned without side effects, and deployed idempotently', async () => {
    const kit = new ProjectsKit()
    expect(await kit.plan()).toMatchObject({ isNew: true, hosts: [kit.self, OTHER], lacks: [] })
    expect(await kit.run('project.list', {})).toEqual({ projects: [] })
    const { project, changes } = await kit.deploy(SHOP, { cpus: 2 })
    expect(changes).toEqual(['service db: added', 'service web: added'])
    expect(project).toMatchObject({
      state: 'running',
      vm: { cpus: 2, memoryMebibytes: 1_024 },
      message: 'on this machine; survives a host failure with memory and open connections',
    })
    expect(await kit.plan()).toMatchObject({ isNew: false, changes: [], settings: { cpus: 2 } })
    expect((await kit.deploy()).changes).toEqual([])
    expect(kit.changes).toEqual(['vm.create'])
  })

  it('is rejected if no machine has capacity, and leaves no record', async () => {
    const kit = new ProjectsKit()
    kit.lacks = ['no machine has 1024 MiB']
    await expect(kit.deploy()).rejects.toThrow('no machine has 1024 MiB')
    expect(await kit.run('project.list', {})).toEqual({ projects: [] })
  })

  it.each(['wpad', 'mycelium-network', 'backup-test-0123abcd'])(
    'cannot take the name %s, which an existing project keeps',
    async (name) => {
      const kit = new ProjectsKit()
      const deploy = () => kit.run('project.deploy', { name, source: SHOP as never })
      await expect(deploy()).rejects.toThrow(`the name ${name} is reserved`)
      expect(await kit.run('project.list', {})).toEqual({ projects: [] })
      await new ProjectStore(kit.deps).create(createRecord(kit.deps, name), {})
      const plan = await kit.run('project.plan', { name, source: SHOP as never })
      expect(plan.lacks).toEqual([])
    },
  )

  it('is rejected on a node that is not a full node', async () => {
    const kit = new ProjectsKit()
    kit.network = { isAuthority: false }
    await expect(kit.deploy()).rejects.toThrow('only full nodes')
  })

  it('is compared with the others, in case its directory was renamed', async () => {
    const kit = await deployed()
    const warningsOf = async (source: ProjectSource): Promise<unknown> =>
      (await kit.run('project.plan', { name: 'store', source: source as never })).warnings
    const warned = [expect.stringMatching(/^the project shop has the same .* give --name shop/)]
    expect(await warningsOf(SHOP)).toEqual(warned)
    expect(await warningsOf(sourceOf({ db: {} }))).toBeUndefined()
    expect((await kit.plan()).warnings).toBeUndefined()
  })

  it('neither sees nor replaces a project outside the namespace of its caller', async () => {
    const kit = await deployed()
    const [actor, source] = [{ name: 'ann', keyHash: '', namespace: 'lab' }, SHOP as never]
    expect(
      (await kit.run('project.plan', { name: 'store', source }, actor)).warnings,
    ).toBeUndefined()
    await expect(kit.run('project.deploy', { name, source }, actor)).rejects.toThrow(
      'not in the namespace lab',
    )
  })

  it('receives its archives from the caller in chunks', async () => {
    const kit = new ProjectsKit()
    kit.answers.push(Buffer.from('one '), Buffer.from('two'))
    const archives = [{ name: 'a.tar', ...contentOf(Buffer.from('one two')) }]
    await kit.deploy({ ...SHOP, archives })
    expect(kit.engine.loaded).toEqual(['one two'])
    expect(kit.messages.at(-1)).toEqual({ type: 'close', id: 0 })
  })
})

describe('a later deploy', () => {
  it('starts, resizes and protects the guest as the plan says', async () => {
    const kit = await deployed()
    kit.changeVm({ state: 'stopped' })
    const wishes = { memoryMebibytes: 2_048, cpus: 3, backups: 2 }
    const expected = [
      'start its guest',
      'memory: 2048 MiB, which restarts all services',
      'CPUs: 3, which restarts all services',
      'standbys: 2',
    ]
    expect((await kit.plan(SHOP, wishes)).changes).toEqual([
      ...expected,
      'unknown until its engine responds',
    ])
    expect((await kit.deploy(SHOP, wishes)).changes).toEqual(expected)
    expect(kit.vm).toMatchObject({ ...wishes, state: 'running' })
  })

  it('leaves a VM of the same name alone', async () => {
    const kit = await deployed()
    kit.changeVm({ belongsTo: 'somebody else' })
    await expect(kit.deploy()).rejects.toThrow('there is a VM shop already')
    await expect(kit.run('project.start', { name })).rejects.toThrow('shop has no guest')
    await kit.run('project.remove', { name })
    expect(kit.changes).toEqual([])
  })

  it('completes a failed deploy, whose error reported missing egress', async () => {
    const kit = await deployed()
    const next = sourceOf({ db: {}, web: {}, cache: {} })
    kit.changeVm({ noWayOut: 'install passt' })
    kit.engine.onCompose = () => 'dial tcp: no route'
    await expect(kit.deploy(next)).rejects.toThrow(/cannot reach the registry.*; install passt$/)
    expect(await kit.view()).toMatchObject({
      state: 'unfinished',
      notes: [
        expect.stringMatching(
          /^The last deploy from this node failed: .*cannot reach the registry/,
        ),
        expect.stringContaining('deploy it again'),
        'install passt',
      ],
    })
    kit.engine.onCompose = () => undefined
    expect((await kit.plan(next)).changes).toEqual([
      'finish the last deploy',
      'service cache: added',
    ])
    expect((await kit.deploy(next)).project.state).toBe('running')
  })

  it('shows a guest that reboots for a change as starting', async () => {
    const kit = await deployed()
    kit.changeVm({ state: 'stopped', startsAgain: true })
    const message = 'its guest reboots for a change'
    expect(await kit.view()).toMatchObject({ state: 'starting', message, notes: [] })
  })

  it('retries when the engine disconnects, for at most three attempts', async () => {
    const kit = await deployed()
    let runs = 0
    kit.engine.onCompose = () => {
      if (++runs > 4) return undefined
      kit.engine.disconnect()
      return 'killed'
    }
    const next = sourceOf({ cache: {} })
    await expect(kit.deploy(next)).rejects.toMatchObject({ code: 'ERR_COMPOSE_ENGINE_UNREACHABLE' })
    expect(runs).toBe(3)
    expect((await kit.deploy(next)).project.services).toMatchObject([{ name: 'cache' }])
  })

  it('rejects an engine whose certificate differs from the one its guest announced', async () => {
    const kit = new ProjectsKit()
    kit.namedCertificate = '0'.repeat(64)
    const refused = kit.deploy()
    await kit.until(() => expect(kit.lines).toContain('waiting for the engine of shop'))
    kit.clock.advance(600_000)
    await expect(kit.finish(refused)).rejects.toThrow(/its guest announced.*vm console shop$/)
    expect(kit.engine.files.size).toBe(0)
  })
})

describe('ports', () => {
  const withPorts = (...ports: Partial<ProjectPort>[]): ProjectSource =>
    sourceOf(
      { web: { environment: { HOST: '${MYCELIUM_HOST}' } } },
      { ports: ports.map((one) => ({ service: 'web', port: 80, protocol: 'tcp', ...one })) },
    )
  const hostOf = (kit: ProjectsKit): unknown => kit.engine.containers.get('web')?.environment

  it('are bound to loopback until the LAN has a range, and services get their host', async () => {
    const kit = new ProjectsKit()
    const source = withPorts({}, { port: 81 }, { port: 53, protocol: 'udp', address: '127.0.0.2' })
    const { project } = await kit.deploy(source)
    expect(kit.lan.vms[0]?.ports).toEqual(['127.0.0.2:53:53/udp', '127.0.0.1:80-81:80-81/tcp'])
    expect(project.notes).toEqual([expect.stringContaining('mycelium lan range')])
    expect(hostOf(kit)).toEqual({ HOST: 'localhost' })
    kit.lan.range = '192.0.2.1-9'
    expect((await kit.deploy(source)).project.notes).toEqual([])
    expect(kit.lan.vms[0]?.ports).toEqual(['127.0.0.2:53:53/udp', '80-81:80-81/tcp'])
    expect(hostOf(kit)).toEqual({ HOST: 'shop.local' })
    await kit.deploy(source, { isShared: true })
    expect(hostOf(kit)).toEqual({ HOST: 'shared.local' })
    expect((await kit.deploy(source)).changes).toEqual([])
  })

  it('that fall back to loopback need admin on the network, unless they are open', async () => {
    const kit = new ProjectsKit()
    const ann = { name: 'ann', keyHash: '', namespace: 'default' }
    const deploy = (actor: Actor, ...ports: Partial<ProjectPort>[]) =>
      kit.run('project.deploy', { name, source: withPorts(...ports) as never }, actor)
    await expect(deploy(ann, {})).rejects.toMatchObject({ code: 'ERR_NODE_FORBIDDEN' })
    expect(kit.changes).toEqual([])
    await deploy({ ...ann, useNetworkAdmin: () => {} }, {})
    await deploy(ann, {})
    await expect(deploy(ann, {}, { port: 22 })).rejects.toThrow('needs admin on the network')
    kit.lan.range = '192.0.2.1-9'
    await deploy(ann, {}, { port: 22 })
  })

  it('are planned with an address from DHCP until the project has one', async () => {
    const kit = new ProjectsKit()
    kit.lan.range = 'dhcp'
    const source = withPorts({})
    expect((await kit.plan(source)).changes).toEqual(['address: from the DHCP server of the LAN'])
    expect((await kit.plan(withPorts({ address: '127.0.0.1' }))).changes).toEqual([])
    await kit.deploy(source)
    expect((await kit.plan(source)).changes).toEqual([])
  })

  it('are listed as they were written when they change', async () => {
    const kit = await deployed(withPorts({}))
    const targets = { 8080: 80, 8081: 81, 8082: 443 }
    const ports = Object.entries(targets).map(([published, target]) => ({
      published,
      target,
      protocol: 'tcp',
    }))
    const source = sourceOf(
      { web: { ports } },
      { ports: ports.map((one) => ({ service: 'web', port: +one.published, protocol: 'tcp' })) },
    )
    expect((await kit.plan(source)).changes).toContain('ports: 8080-8081:80-81/tcp, 8082:443/tcp')
  })

  it('are announced once if the file does not list them and they were closed', async () => {
    const kit = new ProjectsKit()
    kit.lan.range = '192.0.2.1-9'
    await kit.deploy(withPorts({}, { port: 81 }))
    const source = withPorts({}, { port: 81, isInferred: true }, { port: 82, isInferred: true })
    expect((await kit.plan(source)).warnings).toEqual([
      expect.stringMatching(/^this deploy opens port 82 of web to the LAN.*ports: \[\]$/),
    ])
    await kit.deploy(source)
    expect((await kit.plan(source)).warnings).toBeUndefined()
  })

  it('are closed when the file no longer lists any', async () => {
    const kit = await deployed(withPorts({}))
    expect((await kit.deploy(withPorts())).changes).toEqual(['ports: none'])
    expect(kit.lan.vms).toEqual([])
  })
})

describe('subnets', () => {
  it('of the file that overlap the LAN are named in the plan of a new project', async () => {
    const kit = new ProjectsKit()
    kit.lan.subnets = ['192.168.1.0/24']
    const networks = { back: { ipam: { config: [{ subnet: '192.168.0.0/16' }] } } }
    const { warnings } = await kit.plan({ ...SHOP, model: { ...SHOP.model, networks } })
    expect(warnings).toEqual([expect.stringContaining('network back overlaps 192.168.1.0/24')])
  })

  it('of the LAN make the default bridge move, with one reboot', async () => {
    const kit = await deployed()
    kit.lan.subnets = ['172.17.0.0/24']
    const changes = [expect.stringContaining('moves from 172.17.0.0/16 to 172.18.0.0/16')]
    expect((await kit.plan()).changes).toEqual(changes)
    expect((await kit.deploy()).changes).toEqual(changes)
    expect((await kit.deploy()).changes).toEqual([])
    expect(kit.changes).toEqual(['vm.stop', 'vm.start'])
  })
})

describe('passwords', () => {
  const given = (value: string): ProjectSource =>
    sourceOf({ db: { environment: { PW: value } } }, { givenPasswords: { DB_PASSWORD: value } })
  const missing = sourceOf(
    { db: { environment: { PW: '${DB_PASSWORD}' } } },
    { passwords: [{ name: 'DB_PASSWORD', form: 'hex', length: 8 }] },
  )
  const KEPT = 'password DB_PASSWORD: not set here, so it keeps the value that the project has'
  const passwordOf = (kit: ProjectsKit): unknown => kit.engine.containers.get('db')?.environment

  it('that were supplied are kept by a deploy that omits them, replacing no service', async () => {
    const kit = await deployed(given('first'))
    expect((await kit.plan(missing)).changes).toEqual([KEPT])
    expect(await kit.deploy(missing)).toMatchObject({ changes: [], project: { notes: [KEPT] } })
    expect(passwordOf(kit)).toEqual({ PW: 'first' })
  })

  it.each([
    ['this release', (notes: object) => notes],
    ['an older release', (notes: object) => ({ ...notes, passwords: {}, givenNames: undefined })],
  ])('supplied to %s are restored when their variable returns', async (_, asRecorded) => {
    const kit = await deployed(given('first'))
    const { files } = kit.engine
    files.set('notes', JSON.stringify(asRecorded(JSON.parse(files.get('notes')!) as object)))
    await kit.deploy(sourceOf({ web: {} }))
    await kit.deploy(sourceOf({ cache: {} }))
    await kit.deploy(missing)
    expect(passwordOf(kit)).toEqual({ PW: 'first' })
  })

  it('that were generated are kept when they come to count as outside ones', async () => {
    const kit = await deployed(missing)
    const generated = passwordOf(kit)
    const outside = { ...missing, passwords: [], outsidePasswords: ['DB_PASSWORD'] }
    expect((await kit.deploy(outside)).changes).toEqual([])
    expect(passwordOf(kit)).toEqual(generated)
  })

  it('are listed in the plan when they change', async () => {
    const kit = await deployed(given('first'))
    const plan = await kit.plan(given('second'))
    expect(plan.changes).toEqual([
      expect.stringMatching(/^password DB_PASSWORD: changed; /),
      'service db: replaced',
    ])
    expect(JSON.stringify(plan)).not.toMatch(/first|second/)
    await kit.deploy(given('second'))
    await kit.deploy(missing)
    expect(passwordOf(kit)).toEqual({ PW: 'second' })
  })
})

describe('the end of a deploy', () => {
  it('waits for health checks and reports the wait', async () => {
    const kit = new ProjectsKit()
    const done = kit.deploy(CHECKED)
    await kit.untilSaid('waiting for db to be ready')
    kit.engine.change('db', { Health: { Status: 'unhealthy' } })
    expect((await kit.finish(done)).project).toMatchObject({
      state: 'degraded',
      notes: ['To see what is wrong with db: mycelium logs shop db'],
    })
  })

  it('counts a --survive restart guest without containers as starting', async () => {
    const kit = await deployed(SHOP, { survive: 'restart' })
    kit.engine.containers.clear()
    expect((await kit.view()).state).toBe('starting')
  })

  it('gives up waiting after two minutes', async () => {
    const kit = new ProjectsKit()
    const done = kit.deploy(CHECKED)
    await kit.untilSaid('waiting for db to be ready')
    kit.clock.advance(120_000)
    expect((await kit.finish(done)).project.state).toBe('starting')
  })

  it('waits for a standby that is syncing, and names it', async () => {
    const kit = await deployed()
    kit.changeVm(UNPROTECTED)
    const done = kit.deploy()
    await kit.untilSaid(`waiting for the standby on ${OTHER} to finish syncing shop`)
    kit.changeVm({ protectedBy: [OTHER], isProtected: true })
    expect((await kit.finish(done)).project.message).toContain('survives a host failure')
  })

  // No time passes in the next three tests, so a command that waited would never end.
  it('does not wait for a standby whose machine is off', async () => {
    const kit = await deployed()
    kit.changeVm(UNPROTECTED)
    kit.peers = []
    expect((await kit.deploy()).project).toMatchObject({
      message: `on this machine; not protected: its standby ${OTHER} is unreachable`,
      notes: [expect.stringContaining('protected again when')],
    })
  })

  it('does not expect a revoked standby to return', async () => {
    const kit = await deployed()
    kit.changeVm({ ...UNPROTECTED, hosts: [kit.self, await kit.revokedNode()] })
    expect((await kit.deploy()).project).toMatchObject({
      message: expect.stringMatching(
        /^on this machine; not protected: its standby, \w+, was removed from the network$/,
      ) as string,
      notes: ['It is protected again when another machine can run it.'],
    })
  })

  it('does not wait for a standby that cannot run the guest', async () => {
    const kit = await deployed()
    kit.changeVm({ ...UNPROTECTED, unable: [{ node: OTHER, why: 'it has no QEMU' }] })
    expect((await kit.deploy()).project.message).toMatch(/cannot run it: it has no QEMU$/)
  })
})

it('says how old the system of a new guest is if it could not be renewed', async () => {
  const kit = new ProjectsKit()
  kit.newGuest = { systemAgeDays: 400, updateDue: 'An update is due' }
  const { project } = await kit.deploy(SHOP)
  expect(kit.lines).toContain('no newer system could be downloaded: this one is 400 days old')
  expect(project.notes).toContain('An update is due')
})

it('a plan says that other programs use the memory of a new guest, or of a new size', async () => {
  const kit = new ProjectsKit()
  const crowded = (kit.crowded = ['other programs use it'])
  const planned = (memoryMebibytes: number) => kit.plan(SHOP, { memoryMebibytes })
  expect(await planned(512)).toMatchObject({ crowded, warnings: crowded })
  await kit.deploy(SHOP, { memoryMebibytes: 512 })
  expect((await planned(512)).crowded).toBeUndefined()
  expect(await planned(1_024)).toMatchObject({ crowded, warnings: crowded })
})
