import { PassThrough } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import {
  CallClient,
  type CallHandler,
  type CallPipe,
  serveCalls,
} from '../../src/toolkit/call-channel.ts'
import { ConflictError } from '../../src/errors.ts'

const RUNNING_MAX = 64
const ENDED = { code: 'ERR_NODE_NOT_READY' }

function connect(handle: CallHandler) {
  const [up, down] = [new PassThrough({ objectMode: true }), new PassThrough({ objectMode: true })]
  const pipeOf = (out: PassThrough, into: PassThrough): CallPipe => ({
    send: async (bytes) => void out.write({ bytes }),
    receive: () => into,
    abort: () => [up, down].forEach((stream) => stream.destroy()),
  })
  const pipe = pipeOf(up, down)
  return { pipe, client: new CallClient(pipe), served: serveCalls(pipeOf(down, up), handle) }
}

test('each response reaches its own request, with value and bytes, in any order', async () => {
  const second = Promise.withResolvers<void>()
  const { client } = connect(async (request) => {
    if (request.value === 'first') await second.promise
    return request
  })
  const first = client.call({ value: 'first', bytes: Uint8Array.of(1, 2) })
  expect(await client.call({ value: { n: 2 } })).toEqual({ value: { n: 2 }, bytes: Buffer.of() })
  second.resolve()
  expect(await first).toEqual({ value: 'first', bytes: Buffer.of(1, 2) })
})

test("a handler's error keeps its code and message, and the pipe stays open", async () => {
  const { client } = connect(() => Promise.reject(new ConflictError('it is taken')))
  await expect(client.call({})).rejects.toMatchObject({
    code: 'ERR_NODE_CONFLICT',
    message: 'it is taken',
  })
  expect(client.ended.aborted).toBe(false)
})

test("a handler's error keeps its remedy as a field", async () => {
  const { client } = connect(() => Promise.reject(new ConflictError('no', { remedy: 'wait' })))
  await expect(client.call({})).rejects.toMatchObject({
    message: 'no. To do: wait',
    remedy: 'wait',
  })
})

test('an abort ends one wait, and the end of the pipe ends calls and handlers', async () => {
  const { client, served } = connect(
    (_, signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve())),
  )
  const abort = new AbortController()
  const [aborted, pending] = [client.call({}, abort), client.call({})]
  abort.abort(new Error('enough'))
  await expect(aborted).rejects.toThrow('enough')
  client[Symbol.dispose]()
  await expect(pending).rejects.toMatchObject(ENDED)
  await expect(client.call({})).rejects.toMatchObject(ENDED)
  await served
})

test('a server works on a bounded number of requests', async () => {
  const [full, free] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  let count = 0
  const { client } = connect(async () => {
    if (++count === RUNNING_MAX) full.resolve()
    await free.promise
  })
  const calls = Array.from({ length: RUNNING_MAX + 1 }, () => client.call({}))
  await full.promise
  await setImmediate()
  expect(count).toBe(RUNNING_MAX)
  free.resolve()
  expect(await Promise.all(calls)).toHaveLength(RUNNING_MAX + 1)
})

test('a malformed message ends the pipe', async () => {
  const { pipe, client, served } = connect(async () => {})
  await pipe.send(Uint8Array.of(0, 0, 0, 9, 1))
  await served
  await expect(client.call({})).rejects.toMatchObject(ENDED)
})
