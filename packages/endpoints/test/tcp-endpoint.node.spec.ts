import { buffer, text } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { connectTo, listenTcp, type Service, until, World } from './endpoint-kit.ts'

/** Starts a service that sends its name and then echoes. */
const echo = async (name: string): Promise<Service> =>
  await listenTcp((socket) => {
    socket.write(`${name}:`)
    socket.pipe(socket)
  })

describe('an endpoint over TCP', () => {
  it('forwards data in both directions, and supports half-close', async () => {
    await using world = new World()
    await world.instance('one', await echo('one'))
    const socket = await connectTo(await world.endpoint())
    socket.end('hello')
    expect(await text(socket)).toBe('one:hello')
  })

  it('forwards large data intact', async () => {
    await using world = new World()
    await world.instance('one', await echo(''))
    const socket = await connectTo(await world.endpoint())
    const sent = Buffer.alloc(20_000_000)
    for (let at = 0; at < sent.byteLength; at += 4) sent.writeUInt32LE(at, at)
    socket.end(sent)
    const got = await buffer(socket)
    expect(got.subarray(1).equals(sent)).toBe(true)
  })

  it('picks instances round-robin', async () => {
    await using world = new World()
    for (const name of ['one', 'two', 'three']) await world.instance(name, await echo(name))
    const endpoint = await world.endpoint()
    const names: string[] = []
    for (let count = 0; count < 6; count++) {
      const socket = await connectTo(endpoint)
      socket.end()
      names.push(await text(socket))
    }
    expect(names).toEqual(['one:', 'two:', 'three:', 'one:', 'two:', 'three:'])
    await until(() => endpoint.stats().instances.every(({ activeCount }) => activeCount === 0))
  })
})
