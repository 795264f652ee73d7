import { Duplex } from 'node:stream'
import { setImmediate as setImmediatePromise } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { createProjectEngine } from '../../../src/index.ts'

/** Replies to each request with the next response, and then breaks the connection. */
const answering = (...answers: string[]): Promise<Duplex> =>
  Promise.resolve(
    new Duplex({
      read() {},
      write(chunk: Buffer, _, done) {
        if (chunk.length > 0) setImmediate(() => this.push(answers.shift() ?? null))
        done()
      },
    }),
  )
const answer = (status: number, body: string): string =>
  `HTTP/1.1 ${status} X\r\ncontent-length: ${body.length}\r\n\r\n${body}`

it.each([
  ['no connection', () => Promise.reject(new Error('refused')), 'UNREACHABLE'],
  ['no answer', () => answering(), 'UNREACHABLE'],
  ['no HTTP', () => answering('SSH-2.0\r\n'), 'UNREACHABLE'],
  ['no JSON', () => answering(answer(200, '<html>')), 'REFUSED'],
  ['an error', () => answering(answer(500, '{"message":"no"}')), 'REFUSED'],
])('has an error code for %s', async (_, connect, code) => {
  const engine = createProjectEngine({ connect })
  await expect(engine.services()).rejects.toMatchObject({ code: `ERR_COMPOSE_ENGINE_${code}` })
  engine.close()
})

it('reuses a connection, and opens a new one when it has closed', async () => {
  let count = 0
  const engine = createProjectEngine({
    connect() {
      count++
      return answering(answer(200, 'OK'), answer(200, 'OK'))
    },
  })
  for (let ping = 0; ping < 4; ping++) await engine.ping()
  expect(count).toBe(2)
  engine.close()
})

it('repeats a request once if its reused connection reports two errors', async () => {
  const streams: Duplex[] = []
  const engine = createProjectEngine({
    async connect() {
      const stream = await answering(answer(200, 'OK'))
      streams.push(stream)
      return stream
    },
  })
  await engine.ping()
  await setImmediatePromise()
  streams[0]!.write = () => {
    for (const why of ['reset', 'closed'])
      process.nextTick(() => streams[0]!.emit('error', new Error(why)))
    return true
  }
  await engine.ping()
  expect(streams).toHaveLength(2)
  engine.close()
})

it('can abort a connection attempt that hangs', async () => {
  const ended = new AbortController()
  const pinged = createProjectEngine({ connect: () => new Promise(() => {}) }).ping(ended)
  ended.abort(new Error('enough'))
  await expect(pinged).rejects.toThrow('enough')
})
