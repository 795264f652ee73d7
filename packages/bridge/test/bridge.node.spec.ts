import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { Duplex, PassThrough } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { createBridge, createBridgeKey } from '../src/index.ts'
import {
  addressOf,
  record,
  startBridge,
  startListener,
  startPair,
  startService,
  until,
} from './bridge-kit.ts'

const refusal = (why: string) => ({ code: 'ERR_BRIDGE_REFUSED', why })

describe('exports', () => {
  it.each(['listener', 'dialer'] as const)('of the %s carry data, under one ID', async (side) => {
    const pair = await startPair()
    const [host, guest] = [pair[side], pair[side === 'dialer' ? 'listener' : 'dialer']]
    const [hosted, used] = [record(host, 'closed'), record(guest, 'closed')]
    host.setExports([(await startService()).exportAs('echo', { port: 7 })])
    await until(() => guest.offers.length > 0)
    expect(guest.offers).toEqual([
      { name: 'echo', type: 'tcp', port: 7, isHealthy: true, isConnectable: true },
    ])
    expect(host.offers).toEqual([])

    const data = randomBytes(3_000_000)
    const stream = await guest.connect('echo')
    stream.write('')
    stream.end(data)
    expect((await buffer(stream)).equals(data)).toBe(true)
    await until(() => hosted.length + used.length === 2)
    const bytes = { sentBytes: data.length, receivedBytes: data.length }
    const common = { id: stream.id, name: 'echo', isComplete: true, ...bytes }
    expect([...hosted, ...used]).toMatchObject([
      { ...common, direction: 'in' },
      { ...common, direction: 'out' },
    ])
    expect(host.streamCount + guest.streamCount).toBe(0)
  })

  it('do not reuse the memory of data that a service in this process keeps', async () => {
    const { listener, dialer } = await startPair()
    const kept: Buffer[] = []
    const sink = new Duplex({ read() {}, write: (chunk, _, done) => (kept.push(chunk), done()) })
    listener.setExports([{ name: 'sink', isHealthy: true, connect: async () => sink }])
    const data = randomBytes(3_000_000)
    const stream = await dialer.connect('sink')
    stream.end(data)
    await once(sink, 'finish')
    expect(Buffer.concat(kept).equals(data)).toBe(true)
  })

  it('refuse with the reason, and report refusals together', async () => {
    const { listener, dialer } = await startPair()
    const refused = record(listener, 'refused')
    const [echo, dead] = [await startService(), await startService()]
    dead.server.close()
    const one = echo.exportAs('one', { streamsMax: 1 })
    listener.setExports([one, dead.exportAs('dead'), { name: 'listed', isHealthy: false }])
    const first = await dialer.connect('one')
    await expect(dialer.connect('one')).rejects.toMatchObject(refusal('busy'))
    await expect(dialer.connect('dead')).rejects.toMatchObject(refusal('unreachable'))
    await expect(dialer.connect('listed')).rejects.toMatchObject(refusal('not-allowed'))
    await expect(dialer.connect('other')).rejects.toMatchObject(refusal('unknown-service'))
    await expect(dialer.connect('No Name')).rejects.toMatchObject(refusal('unknown-service'))
    first.destroy()
    await until(() => listener.streamCount === 0)
    await dialer.connect('one')
    await listener.stop()
    expect(refused[0]).toMatchObject({ name: 'one', why: 'busy', count: 1 })
    expect(refused.at(-1)).toMatchObject({ name: 'other', why: 'unknown-service' })
    expect(refused.reduce((sum, { count }) => sum + count, 0)).toBe(4)
  })

  it.each([
    ['is withdrawn', undefined],
    ['becomes read-only', { connect: undefined }],
    ['leads somewhere else', { revision: '2' }],
  ])('reset the streams of one that %s, and no others', async (_, change) => {
    const { listener, dialer } = await startPair()
    const echo = await startService()
    listener.setExports([echo.exportAs('going'), echo.exportAs('staying')])
    const [going, staying] = [await dialer.connect('going'), await dialer.connect('staying')]
    const changed = change === undefined ? [] : [echo.exportAs('going', change)]
    listener.setExports([...changed, echo.exportAs('staying', { isHealthy: false })])
    await expect(text(going)).rejects.toMatchObject({ code: 'ERR_ENDPOINTS_RESET' })
    await until(() => echo.sockets[0]?.closed === true)
    expect(await text(staying.end('still here'))).toBe('still here')
  })

  it('close a service that connects only after its export was withdrawn', async () => {
    const { listener, dialer } = await startPair()
    const late = Promise.withResolvers<PassThrough>()
    const signals: AbortSignal[] = []
    const slow = ({ signal }: { signal: AbortSignal }) => (signals.push(signal), late.promise)
    listener.setExports([{ name: 'slow', isHealthy: true, connect: slow }])
    const opening = dialer.connect('slow')
    await until(() => signals.length > 0)
    listener.setExports([])
    await expect(opening).rejects.toMatchObject(refusal('aborted'))
    expect(signals[0]?.aborted).toBe(true)
    const service = new PassThrough()
    late.resolve(service)
    await once(service, 'close')
  })

  it.each(['download', 'upload'])('hold back a limited %s until the limit goes', async (way) => {
    const { listener, dialer } = await startPair()
    const data = randomBytes(2_000_000)
    let passed = 0
    const count = ({ length }: Buffer): void => void (passed += length)
    const service = await startService((socket) =>
      way === 'upload' ? socket.on('data', count) : socket.write(data),
    )
    const free = (await startService()).exportAs('free')
    listener.setExports([free, service.exportAs('slow', { bitsPerSecond: 1_000 })])
    for (const stream of [await dialer.connect('slow'), await dialer.connect('slow')]) {
      if (way === 'upload') stream.write(data)
      else stream.on('data', count)
    }
    // Another export carries more data on the same channel meanwhile.
    const more = Buffer.alloc(8_000_000)
    expect(await buffer((await dialer.connect('free')).end(more))).toHaveLength(more.length)
    expect(passed).toBeLessThanOrEqual(64 * 1024)
    listener.setExports([service.exportAs('slow')])
    await until(() => passed === 2 * data.length)
  })

  it('are checked before any of them takes effect', async () => {
    const { listener } = await startListener()
    const good = { name: 'good', isHealthy: true }
    const many = (length: number) => Array.from({ length }, (_, n) => ({ ...good, name: `n${n}` }))
    listener.setExports(many(64))
    expect(() => listener.setExports(many(65))).toThrow(RangeError)
    expect(() => listener.setExports([good, good])).toThrow('good twice')
    expect(() => listener.setExports([{ ...good, name: 'A.b' }])).toThrow('DNS label')
    for (const bad of [{ port: 0 }, { streamsMax: 501 }, { bitsPerSecond: 0 }]) {
      expect(() => listener.setExports([{ ...good, ...bad }])).toThrow(RangeError)
    }
  })
})

describe('the connection', () => {
  it('keeps its streams when its links are cut in the middle of a transfer', async () => {
    const { listener, dialerInit } = await startListener()
    listener.setExports([(await startService()).exportAs('echo')])
    let [carried, cuts] = [0, 0]
    const internet = await startService((near) => {
      const far = connect(addressOf(listener)).on('error', () => near.destroy())
      near
        .on('close', () => far.destroy())
        .pipe(far)
        .pipe(near)
      near.on('data', ({ length }) => {
        carried += length
        if (carried < (cuts + 1) * 1_000_000 || cuts === 3) return
        cuts++
        for (const socket of internet.sockets) socket.destroy()
      })
    })
    const dialer = await startBridge({ ...dialerInit, dial: [internet.address] })
    await until(() => dialer.state === 'connected')
    const data = randomBytes(6_000_000)
    expect((await buffer((await dialer.connect('echo')).end(data))).equals(data)).toBe(true)
    expect(cuts).toBe(3)
  })

  it('finds the listening side at another of its addresses', async () => {
    const { listener, listenerInit, dialerInit } = await startListener()
    // The port of the second address is taken, and leads nowhere until the successor runs.
    const second = await startService((socket) => socket.destroy())
    const dial = [...dialerInit.dial, second.address]
    const dialer = await startBridge({ ...dialerInit, dial })
    const echo = await startService()
    listener.setExports([echo.exportAs('echo')])
    await until(() => dialer.state === 'connected')
    const stream = await dialer.connect('echo')
    await listener.stop()
    await expect(text(stream)).rejects.toThrow('reset')
    await until(() => dialer.lastError?.message.includes('no connection to') === true)
    expect([dialer.state, dialer.offers]).toEqual(['connecting', []])
    await expect(dialer.connect('echo')).rejects.toMatchObject({ code: 'ERR_BRIDGE_DOWN' })

    const successor = await startBridge(listenerInit)
    successor.setExports([echo.exportAs('echo')])
    second.server.removeAllListeners('connection').on('connection', (near) => {
      const far = connect(addressOf(successor)).on('error', () => near.destroy())
      near
        .on('error', () => far.destroy())
        .pipe(far)
        .pipe(near)
    })
    await until(() => dialer.state === 'connected')
    expect(dialer.lastError).toBeUndefined()
    expect(await text((await dialer.connect('echo')).end('again'))).toBe('again')
  })

  it('is refused with another key on either side', async () => {
    const { listener, dialerInit } = await startListener()
    listener.setExports([{ name: 'secret', isHealthy: true }])
    for (const wrong of [{ key: createBridgeKey() }, { peer: '0'.repeat(64) }]) {
      const stranger = await startBridge({ ...dialerInit, ...wrong })
      await until(() => stranger.lastError !== undefined)
      expect([stranger.state, stranger.offers]).toEqual(['connecting', []])
    }
    await expect(listener.connect('any')).rejects.toMatchObject({ code: 'ERR_BRIDGE_DOWN' })
  })

  it('reports a port in use, and does not start after a stop', async () => {
    const { listener, listenerInit } = await startListener()
    const second = createBridge({}, { ...listenerInit, listen: addressOf(listener) })
    await expect(second.start()).rejects.toMatchObject({ code: 'EADDRINUSE' })
    await second[Symbol.asyncDispose]()
    await expect(second.start()).rejects.toMatchObject({ code: 'ERR_BRIDGE_DOWN' })
  })
})
