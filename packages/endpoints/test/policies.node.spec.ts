/** Tests an endpoint's failover policies. */
import { spawnSync } from 'node:child_process'
import { createServer } from 'node:http'
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { NodeId } from '@mycelium/interface'
import { JumpingClock } from '@mycelium/rhizomorph/testing'
import { describe, expect, it } from 'vitest'
import { connectTo, HOST, listening, until, World } from './endpoint-kit.ts'
import { echo, isReset, reach } from './echo-kit.ts'

async function twoInstances(world: World): Promise<[NodeId, NodeId]> {
  return [
    await world.instance('one', await echo('one')),
    await world.instance('two', await echo('two')),
  ]
}

describe('an instance that is removed or fails', () => {
  it('immediate: its streams are reset, new ones go elsewhere', async () => {
    await using world = new World()
    const [, two] = await twoInstances(world)
    const endpoint = await world.endpoint()
    const { name, socket } = await reach(endpoint)
    expect(name).toBe('one')
    endpoint.setInstances([{ node: two }])
    expect(await isReset(socket)).toBe(true)
    expect((await reach(endpoint)).name).toBe('two')
  })

  it('drain: its streams run to completion, new ones go elsewhere', async () => {
    await using world = new World()
    const [one, two] = await twoInstances(world)
    const policy = { type: 'drain', timeoutMs: 1_000_000 } as const
    const endpoint = await world.endpoint({ policy })
    const { socket } = await reach(endpoint)
    endpoint.setInstances([{ node: two }])
    for (let count = 0; count < 3; count++) expect((await reach(endpoint)).name).toBe('two')
    socket.end('still there')
    expect(await text(socket)).toBe('still there')
    // The channel closes with its last stream.
    await until(() => world.servers.get(one)?.channelCount === 0)
  })

  it('drain: a channel without streams closes immediately', async () => {
    await using world = new World()
    const [one, two] = await twoInstances(world)
    const policy = { type: 'drain', timeoutMs: 1_000_000 } as const
    const endpoint = await world.endpoint({ policy })
    const { socket } = await reach(endpoint)
    socket.end()
    await until(() => endpoint.stats().instances[0]?.activeCount === 0)
    expect(world.servers.get(one)?.channelCount).toBe(1)
    endpoint.setInstances([{ node: two }])
    await until(() => world.servers.get(one)?.channelCount === 0)
  })

  it('drain: streams that outlast the timeout are reset', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    const [, two] = await twoInstances(world)
    const endpoint = await world.endpoint({ policy: { type: 'drain', timeoutMs: 1_000_000 } })
    const { socket } = await reach(endpoint)
    endpoint.setInstances([{ node: two }])
    clock.jump(1_000_001)
    expect(await isReset(socket)).toBe(true)
  })

  it('drain: an instance that comes back keeps its streams', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    const [one, two] = await twoInstances(world)
    const endpoint = await world.endpoint({ policy: { type: 'drain', timeoutMs: 1_000_000 } })
    const { socket } = await reach(endpoint)
    endpoint.setInstances([{ node: two }])
    endpoint.setInstances([{ node: one }, { node: two }])
    clock.jump(1_000_001)
    socket.end('still there')
    expect(await text(socket)).toBe('still there')
  })

  it('an unhealthy instance keeps its streams and gets no new ones', async () => {
    await using world = new World()
    const [one, two] = await twoInstances(world)
    const endpoint = await world.endpoint()
    const { socket } = await reach(endpoint)
    endpoint.setInstances([{ node: one, isHealthy: false }, { node: two }])
    for (let count = 0; count < 3; count++) expect((await reach(endpoint)).name).toBe('two')
    socket.end('still there')
    expect(await text(socket)).toBe('still there')
  })

  it('its node fails: its streams are reset, new ones go elsewhere automatically', async () => {
    await using world = new World()
    const [one] = await twoInstances(world)
    const endpoint = await world.endpoint()
    const { socket } = await reach(endpoint)
    world.network.kill(one)
    expect(await isReset(socket)).toBe(true)
    for (let count = 0; count < 5; count++) expect((await reach(endpoint)).name).toBe('two')
  })

  it('immediate: only streams that have no link for half a second are reset', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    await twoInstances(world)
    const endpoint = await world.endpoint()
    const [first, second] = [await reach(endpoint), await reach(endpoint)]
    const [one, two] = world.network.pairs
    one?.pair.suspend()
    two?.pair.suspend()
    two?.pair.resume()
    clock.jump(501)
    expect(await isReset(first.socket)).toBe(true)
    second.socket.end(' is still there')
    expect(await text(second.socket)).toBe(' is still there')
    one?.pair.resume() // The channel itself was kept.
    const names = [await reach(endpoint), await reach(endpoint)].map(({ name }) => name)
    expect(names.toSorted()).toEqual(['one', 'two'])
    expect(world.network.pairs.length).toBe(2)
  })

  it('drain, wait: its streams survive until a link is restored', async () => {
    for (const type of ['drain', 'wait'] as const) {
      const clock = new JumpingClock()
      await using world = new World(clock)
      await twoInstances(world)
      const endpoint = await world.endpoint({ policy: { type, timeoutMs: 1 } })
      const { socket } = await reach(endpoint)
      world.network.pairs[0]?.pair.suspend()
      clock.jump(100_000)
      world.network.pairs[0]?.pair.resume()
      socket.end('still there')
      expect(await text(socket)).toBe('still there')
    }
  })

  it('its channel loses its link while a stream opens: the stream goes elsewhere', async () => {
    await using world = new World()
    const mute = 'mute' as NodeId // This node accepts channels but never responds.
    const channels = world.network.provider(mute).accept('endpoint/')[Symbol.asyncIterator]()
    const two = await world.instance('two', await echo('two'))
    const endpoint = await world.endpoint({ instances: [{ node: mute }, { node: two }] })
    const reached = reach(endpoint)
    const messages = (await channels.next()).value?.receive()[Symbol.asyncIterator]()
    await messages?.next()
    world.network.pairs[0]?.pair.suspend()
    expect((await reached).name).toBe('two')
    expect(endpoint.stats().instances[0]).toMatchObject({ isHealthy: true, isSuspended: true })
  })

  it('its channel has no link: others are preferred', async () => {
    await using world = new World()
    const [one] = await twoInstances(world)
    const endpoint = await world.endpoint()
    await reach(endpoint)
    world.network.pairs.find(({ to }) => to === one)?.pair.suspend()
    for (let count = 0; count < 3; count++) expect((await reach(endpoint)).name).toBe('two')
    world.network.pairs.find(({ to }) => to === one)?.pair.resume()
    const names = new Set<string>()
    for (let count = 0; count < 4; count++) names.add((await reach(endpoint)).name)
    expect([...names].toSorted()).toEqual(['one', 'two'])
  })
})

describe('no instance', () => {
  const wait = { type: 'wait', timeoutMs: 1_000_000 } as const

  it('immediate: a client is rejected', async () => {
    await using world = new World()
    expect(await isReset(await connectTo(await world.endpoint()))).toBe(true)
  })

  it('wait: up to waitingMax clients wait for an instance', async () => {
    await using world = new World()
    const endpoint = await world.endpoint({ policy: wait, waitingMax: 2 })
    const held = [reach(endpoint), reach(endpoint)]
    await until(() => endpoint.stats().waitingCount === 2)
    expect(await isReset(await connectTo(endpoint))).toBe(true)
    const node = await world.instance('one', await echo('one'))
    endpoint.setInstances([{ node }])
    expect((await Promise.all(held)).map(({ name }) => name)).toEqual(['one', 'one'])
    expect(endpoint.stats().waitingCount).toBe(0)
  })

  it('wait: a client is reset after the timeout', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    const endpoint = await world.endpoint({ policy: wait })
    const socket = await connectTo(endpoint)
    await until(() => endpoint.stats().waitingCount === 1)
    clock.jump(1_000_001)
    expect(await isReset(socket)).toBe(true)
    expect(endpoint.stats().waitingCount).toBe(0)
  })

  it('wait: an unreachable node is retried', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    const node = await world.instance('one', await echo('one'))
    world.network.kill(node)
    const endpoint = await world.endpoint({ policy: wait })
    const reaching = reach(endpoint)
    await until(() => endpoint.stats().waitingCount === 1)
    world.network.restart(node)
    clock.jump(500)
    expect((await reaching).name).toBe('one')
  })

  it('wait, over HTTP: 504 after the timeout', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    const endpoint = await world.endpoint({ policy: wait, protocol: 'http' })
    const socket = await connectTo(endpoint)
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
    await until(() => endpoint.stats().waitingCount === 1)
    clock.jump(1_000_001)
    expect(await text(socket)).toMatch(
      /^HTTP\/1\.1 504 [^]*\r\n\r\nmycelium endpoint: no instance of web within 1000000 ms\n$/,
    )
  })

  it('opening a stream to an unresponsive instance times out', async () => {
    const clock = new JumpingClock()
    await using world = new World(clock)
    await twoInstances(world)
    const endpoint = await world.endpoint({ connectMs: 1_000 })
    await reach(endpoint)
    await reach(endpoint)
    for (const { pair } of world.network.pairs) pair.suspend()
    const socket = await connectTo(endpoint)
    for (const active of [1, 1]) {
      const tried = (): number =>
        endpoint.stats().instances.reduce((sum, { activeCount }) => sum + activeCount, -2)
      await until(() => tried() === active)
      clock.jump(1_001)
    }
    expect(await isReset(socket)).toBe(true)
  })
})

describe('where an endpoint listens', () => {
  const inFolder = async (run: (path: string) => Promise<void>): Promise<void> => {
    const folder = await mkdtemp(join(tmpdir(), 'endpoints-'))
    try {
      await run(join(folder, 'web.sock'))
    } finally {
      await rm(folder, { recursive: true })
    }
  }

  it('replaces the unix socket that a killed process has left', async () => {
    await inFolder(async (path) => {
      const program =
        'net.createServer().listen(process.argv[1], () => process.kill(process.pid, 9))'
      spawnSync(process.execPath, ['-e', program, path])
      expect((await stat(path)).isSocket()).toBe(true)
      await using world = new World()
      await world.instance('one', await echo('one'))
      await world.endpoint({ listen: { path } })
      expect(await text(connect({ path }).end())).toBe('one')
    })
  })

  it('a unix socket is private to the user, removed on stop, and can be bound again', async () => {
    await inFolder(async (path) => {
      const listen = { path }
      await using world = new World()
      await world.instance('one', await echo('one'))
      for (let life = 0; life < 2; life++) {
        const endpoint = await world.endpoint({ listen })
        expect((await stat(path)).mode & 0o777).toBe(0o600)
        const socket = connect({ path })
        socket.end(' and more')
        expect(await text(socket)).toBe('one and more')
        await endpoint.stop()
        await expect(stat(path)).rejects.toMatchObject({ code: 'ENOENT' })
      }
    })
  })

  it('refuses an address that is in use', async () => {
    await inFolder(async (path) => {
      await using world = new World()
      const listen = { path }
      await world.endpoint({ listen })
      await expect(world.endpoint({ listen })).rejects.toMatchObject({
        code: 'ERR_ENDPOINTS_LISTEN',
        isInUse: true,
      })
      const file = `${path}.txt`
      await writeFile(file, 'precious')
      await expect(world.endpoint({ listen: { path: file } })).rejects.toMatchObject({
        code: 'ERR_ENDPOINTS_LISTEN',
        isInUse: true,
      })
      const nowhere = `${path}.folder/web`
      await expect(world.endpoint({ listen: { path: nowhere } })).rejects.toMatchObject({
        message: `cannot listen on ${nowhere}: no such file or directory`,
        isInUse: false,
      })
      await expect(world.endpoint({ listen: { path: `/${'x'.repeat(120)}` } })).rejects.toThrow(
        /at most 107 bytes/,
      )
      await using taken = await listening(createServer())
      await expect(
        world.endpoint({ listen: { host: HOST, port: taken.port } }),
      ).rejects.toMatchObject({
        message: `cannot listen on ${HOST}:${taken.port}: address already in use`,
        isInUse: true,
      })
    })
  })

  it('stop is final and idempotent, and resets its clients', async () => {
    await using world = new World()
    await world.instance('one', await echo('one'))
    const endpoint = await world.endpoint()
    const { socket } = await reach(endpoint)
    await Promise.all([endpoint.stop(), endpoint.stop()])
    expect(await isReset(socket)).toBe(true)
    expect(endpoint.address).toBeUndefined()
    await expect(endpoint.start()).rejects.toMatchObject({ code: 'ERR_ENDPOINTS_CLOSED' })
  })
})
