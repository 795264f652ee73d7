/** Handles the `logs` and `exec` commands. */
import type { Execution } from '../../engine/streams/exec.ts'
import type { Call } from '../call.ts'
import { type Input, type Result, terminalSize } from '../commands.ts'
import type { Context } from '../context.ts'
import { withReadyEngine } from '../guest/engine-access.ts'
import type { OutputStream } from '../messages.ts'
import { withData } from './data.ts'

export async function logs(
  context: Context,
  { name, ...wanted }: Input<'project.logs'>,
  call: Call,
): Promise<Result<'project.logs'>> {
  const record = await context.records.get(name, call)
  await withReadyEngine(context, record, call, async (engine) => {
    if (wanted.follow) call.waitFor(undefined)
    for await (const line of engine.logs({ ...wanted, signal: call.signal })) {
      call.waitFor(undefined)
      await call.send({ type: 'log', ...line })
    }
  })
  return {}
}

export async function exec(
  context: Context,
  { name, oneOff, ...wanted }: Input<'project.exec'>,
  call: Call,
): Promise<Result<'project.exec'>> {
  const { signal, send, receive } = call
  const started = Promise.withResolvers<Execution>()
  async function* input(): AsyncIterable<Uint8Array> {
    for (;;) {
      const message = await receive()
      if (message instanceof Uint8Array) yield message
      else {
        const { data: size } = terminalSize.safeParse(message)
        if (size === undefined) return
        await (await started.promise).resize(size)
      }
    }
  }
  const relay = async (running: Execution): Promise<Result<'project.exec'>> => {
    started.resolve(running)
    call.waitFor(undefined)
    let told: OutputStream = 'stdout'
    await send({ type: 'output', stream: told })
    for await (const { stream, bytes } of running.output) {
      if (stream !== told) await send({ type: 'output', stream })
      told = stream
      await send(bytes)
    }
    return { exitCode: await running.exitCode() }
  }
  const request = { ...wanted, stdin: input(), signal }
  if (oneOff)
    return await withData(context, name, call, (engine) => engine.withOneOff(request, relay))
  const record = await context.records.get(name, call)
  return await withReadyEngine(context, record, call, (engine) => engine.exec(request).then(relay))
}
