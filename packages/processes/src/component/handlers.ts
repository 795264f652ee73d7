import { type Conversation, type Handlers, requireFullNode, UsageError } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import type { OutputSink } from '../client/attach.ts'
import { STDERR, STDOUT } from '../constants.ts'
import type { ProgramFile } from '../core/program.ts'
import type { ProcessHost } from '../process-host.ts'
import type { PROCESS_COMMANDS } from './commands.ts'
import type { Context } from './context.ts'
import { viewOf } from './describe.ts'
import type { Listeners } from './listeners.ts'
import type { ProcessStore } from './store.ts'

type ProcessHandlers = Handlers<typeof PROCESS_COMMANDS>

interface Deps extends Context {
  readonly host: ProcessHost
  readonly store: ProcessStore
  readonly listeners: Listeners
}

export function processHandlers(deps: Deps): ProcessHandlers {
  const { host, store } = deps
  return {
    'process.list': async (_, options) => {
      await store.catchUp(undefined, options)
      const all = store.list()
      const views = (await host.list()).map((report) => viewOf(report, all))
      return { processes: views.sort((a, b) => (a.name < b.name ? -1 : 1)) }
    },
    'process.run': runHandler(deps),
    'process.attach': async ({ name, atEnd }, { conversation, signal }) => {
      await prepare(deps, name, { signal })
      const [input, output] = [inputOf(conversation), sinkOf(conversation)]
      return { exit: await host.attach(name, { input, output, atEnd, signal }) }
    },
    'process.logs': async ({ name, follows }, { conversation, signal }) => {
      await prepare(deps, name, { signal })
      await host.logs(name, { output: sinkOf(conversation), follows, signal })
      return {}
    },
    'process.pipe': async ({ name, ...pipe }, options) => {
      await prepare(deps, name, options)
      await store.catchUp(pipe.to, options)
      await host.pipe(name, pipe, signalOnly(options))
      return {}
    },
    'process.move': async ({ name, from, to }, options) => {
      await prepare(deps, name, options)
      const move = { from: from as NodeId, to: to as NodeId | undefined }
      return viewOf(await host.move(name, move, signalOnly(options)), store.list())
    },
    'process.change': async ({ name, cpuSeconds }, options) => {
      await prepare(deps, name, options)
      await host.setComputeLimit(name, cpuSeconds * 1_000, signalOnly(options))
      return {}
    },
    'process.kill': async ({ name }, options) => {
      await prepare(deps, name, options)
      await host.kill(name, signalOnly(options))
      await deps.listeners.reconcile(store.list())
      return {}
    },
  }
}

/** Refuses on a light node, and waits until this node knows of the named process. */
async function prepare(deps: Deps, name: string | undefined, options: AbortOptions): Promise<void> {
  requireFullNode(deps, 'manage processes')
  await deps.store.catchUp(name, options)
}

function runHandler(deps: Deps): ProcessHandlers['process.run'] {
  const { host, store, listeners, fabric } = deps
  return async (
    { moduleBytes, isEverywhere, cpuSeconds, listen, ...input },
    { conversation, signal },
  ) => {
    await prepare(deps, input.pipe?.to, { signal })
    const node = isEverywhere ? undefined : fabric.nodeId
    using reserved = listen && (await listeners.reserve(input.name, listen))
    const address = reserved && { ...reserved.address, node }
    await conversation.send({})
    const module = await receiveBytes(conversation, moduleBytes)
    const files: ProgramFile[] = []
    for (const { path, sizeBytes } of input.files) {
      files.push(
        sizeBytes === undefined
          ? { path }
          : { path, bytes: await receiveBytes(conversation, sizeBytes) },
      )
    }
    const spec = {
      ...input,
      module,
      files,
      address,
      listens: address !== undefined,
      computeMsMax: cpuSeconds * 1_000,
      nodes: input.nodes as NodeId[],
    }
    const report = await host.run(spec, { signal })
    await listeners.reconcile(store.list())
    return viewOf(report, store.list())
  }
}

async function receiveBytes(conversation: Conversation, length: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(length)
  for (let offset = 0; offset < length;) {
    const part = await conversation.receive()
    if (!(part instanceof Uint8Array) || offset + part.length > length) {
      throw new UsageError(`a file must come as its ${length} announced bytes`)
    }
    bytes.set(part, offset)
    offset += part.length
  }
  return bytes
}

async function* inputOf(conversation: Conversation): AsyncIterable<Uint8Array> {
  await conversation.send({})
  for (;;) {
    const message = await conversation.receive()
    if (!(message instanceof Uint8Array)) return
    yield message
  }
}

function sinkOf(conversation: Conversation): OutputSink {
  return (bytes, stream) =>
    conversation.send(Buffer.concat([Uint8Array.of(stream === 'stdout' ? STDOUT : STDERR), bytes]))
}
