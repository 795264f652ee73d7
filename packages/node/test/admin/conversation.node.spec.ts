/** Tests commands that exchange messages and bytes with their caller over the admin socket. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { askCommand, ConflictError, type HandlerOptions, onLearnedNames } from '@mycelium/component'
import { converse, type ConverseOptions, FRAME_BYTES_MAX } from '@mycelium/component/conversation'
import { expect, it, onTestFinished, vi } from 'vitest'
import { CONVERSATIONS_MAX, startAdminServer } from '@mycelium/component/host'
import { BUILT_IN } from '../../src/composition.ts'

/** More names than fit into the 16 KiB of headers that Node accepts by default. */
const NAMES = new Map(
  Array.from({ length: 1_000 }, (_, at) => [`${at}`.padEnd(52, 'x'), `pi-${at}`]),
)

async function serve(handler: (options: Required<HandlerOptions>) => Promise<unknown>) {
  const folder = mkdtempSync(join(tmpdir(), 'admin-'))
  const socket = join(folder, 'socket')
  const execute = async (_: unknown, { conversation, signal }: HandlerOptions): Promise<unknown> =>
    conversation && signal && (await handler({ conversation, signal }))
  const deps = {
    execute,
    composition: BUILT_IN,
    checks: () => [],
    metrics: () => [],
    names: () => NAMES,
  }
  const server = await startAdminServer(deps, { socket, version: '1' })
  onTestFinished(async () => {
    await server[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true })
  })
  const talk = (options: Partial<ConverseOptions> = {}, input = {}): Promise<unknown> =>
    converse(socket, { name: 'log.level', input }, { onMessage: () => {}, ...options })
  return { server, socket, talk }
}

it('carries messages and bytes both ways, then the result', async () => {
  const sent = [{ a: 1 }, Buffer.alloc(0), randomBytes(300_000)]
  const { talk } = await serve(async ({ conversation }) => {
    const back: unknown[] = []
    for (const one of sent)
      back.push(await conversation.send(one).then(() => conversation.receive()))
    return { isSame: JSON.stringify(back) === JSON.stringify(sent) }
  })
  expect(await talk({ onMessage: (one, { send }) => send(one as object) })).toEqual({
    isSame: true,
  })
})

it('sends the names of the nodes before the first message, if the caller listens', async () => {
  const { talk } = await serve(({ conversation }) => conversation.send({}))
  const events: unknown[] = []
  using _listening = onLearnedNames(({ names }) => events.push(new Map(names)))
  await talk({ onMessage: () => void events.push('message') })
  expect(events).toEqual([NAMES, 'message'])
})

it('reports a failure to a caller that is still sending, and validates the input', async () => {
  const { talk } = await serve(async ({ conversation }) => {
    await conversation.send({})
    throw new ConflictError('taken')
  })
  const flooding = talk({ onMessage: (_, caller) => caller.beside(caller.send(Buffer.alloc(4e6))) })
  await expect(flooding).rejects.toMatchObject({ code: 'ERR_NODE_CONFLICT', exitCode: 4 })
  await expect(talk({}, { level: 7 })).rejects.toMatchObject({ code: 'ERR_NODE_USAGE' })
})

it('aborts the command when the caller gives up on a silent daemon', async () => {
  const aborted = Promise.withResolvers<unknown>()
  const { talk } = await serve(async ({ signal }) => aborted.resolve(await once(signal, 'abort')))
  await expect(talk({ silenceMs: 1_500 })).rejects.toMatchObject({ code: 'ERR_NODE_SILENT' })
  await aborted.promise
})

it('limits streams without blocking other commands, and ends them on shutdown', async () => {
  let open = 0
  const { talk, socket, server } = await serve(({ conversation }) => {
    open++
    return conversation.receive()
  })
  const all = Promise.allSettled(Array.from({ length: CONVERSATIONS_MAX }, () => talk()))
  await vi.waitUntil(() => open === CONVERSATIONS_MAX, 30_000)
  await expect(talk()).rejects.toThrow(/32 streams are already open/)
  await askCommand(socket, 'log.level', {})
  await server[Symbol.asyncDispose]()
  for (const one of await all) expect(one).toMatchObject({ reason: { code: 'ERR_NODE_NO_ANSWER' } })
  await expect(talk()).rejects.toMatchObject({ code: 'ERR_NODE_NOT_RUNNING' })
})

it.each([
  [0, FRAME_BYTES_MAX + 1, 'at most 33554432 bytes'],
  [9, 1, 'an unknown kind'],
  [0, 1, 'must be JSON'],
])('refuses a frame of kind %i and %i bytes', async (kind, length, words) => {
  const { socket } = await serve(async () => ({}))
  const frame = Buffer.alloc(6, kind)
  frame.writeUInt32BE(length, 1)
  let heard = ''
  connect(socket)
    .on('data', (bytes) => (heard += bytes.toString()))
    .write(Buffer.concat([Buffer.from('CONNECT /v1/commands/nodes HTTP/1.1\r\n\r\n'), frame]))
  await vi.waitFor(() => expect(heard).toContain(words), 30_000)
})
