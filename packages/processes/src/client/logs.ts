/** Reads the retained output of a process without taking it from its reader. */
import { decode } from '@mycelium/consensus/core'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { QUORUM, STDERR, STDOUT, WINDOW_BYTES } from '../constants.ts'
import { nodesOf, type ProcessDefinition } from '../core/definition.ts'
import type { OutputChunk } from '../core/messages.ts'
import { OutputVote } from '../core/output-vote.ts'
import type { HostContext } from '../host-context.ts'
import { TAIL } from '../wire.ts'
import type { OutputSink } from './attach.ts'
import { sessionError } from './session-error.ts'

const POLL_INTERVAL_MS = 250
const ANSWER_MS_MAX = 3_000
const AGREE_MS_MAX = 2_000

export interface LogsOptions extends AbortOptions {
  readonly output: OutputSink
  /** Whether to go on until the process exits. Output that is dropped meanwhile is skipped. */
  readonly follows?: boolean
}

export async function readLogs(
  context: HostContext,
  name: string,
  options: LogsOptions,
): Promise<void> {
  const { output, follows = false, signal = context.signal } = options
  const { id } = context.definitions.named(name)
  const copy = async (stream: number): Promise<void> => {
    // Without the limit, a program that never stops writing would keep the call from ending.
    for (let [offset, total] = [0, 0]; follows || total < WINDOW_BYTES;) {
      signal.throwIfAborted()
      const definition = context.definitions.get(id)
      if (definition === undefined) throw sessionError(name, 'removed')
      const chunk = await awaitTail(context, definition, { stream, offset }, signal)
      if (chunk === undefined && !follows) throw sessionError(name, 'no-answer')
      if (chunk?.bytes.length) {
        const bytes = follows ? chunk.bytes : chunk.bytes.subarray(0, WINDOW_BYTES - total)
        await output(bytes, stream === STDOUT ? 'stdout' : 'stderr')
        offset = chunk.offset + chunk.bytes.length
        total += chunk.bytes.length
      } else if (!follows || chunk?.isEnded) return
      else await pause(POLL_INTERVAL_MS, signal, context.clock)
    }
  }
  await Promise.all([copy(STDOUT), copy(STDERR)])
}

interface Position {
  readonly stream: number
  readonly offset: number
}

/** Repeats {@link agreedTail} for a moment, since one replica may be a little behind the other. */
async function awaitTail(
  context: HostContext,
  definition: ProcessDefinition,
  from: Position,
  signal: AbortSignal,
): Promise<OutputChunk | undefined> {
  const { clock } = context
  for (const since = clock.now(); ; await pause(POLL_INTERVAL_MS, signal, clock)) {
    const chunk = await agreedTail(context, definition, from)
    if (chunk || clock.now() - since >= AGREE_MS_MAX) return chunk
  }
}

/** Returns the first output from an offset, or the lack of it, if two replicas agree on that. */
async function agreedTail(
  { network }: HostContext,
  definition: ProcessDefinition,
  from: Position,
): Promise<OutputChunk | undefined> {
  const answers = new Map<NodeId, OutputChunk>()
  await Promise.allSettled(
    nodesOf(definition).map(async (node) => {
      const to = { node, id: definition.id }
      const bytes = await network.request(to, { type: 'tail', ...from }, { ms: ANSWER_MS_MAX })
      answers.set(node, decode(TAIL, bytes, bytes.length))
    }),
  )
  if (answers.size < QUORUM) return undefined
  // The replicas may have dropped different amounts, so each one's start is tried.
  const starts = [...answers.values()].map(({ offset }) => Math.max(offset, from.offset))
  const chunks = starts
    .sort((a, b) => a - b)
    .map((offset) => {
      const vote = new OutputVote(offset)
      const bytes = Buffer.concat([...answers].map(([node, one]) => vote.add(node, one).agreed))
      return { offset, bytes, isEnded: vote.isEnded }
    })
  const emptyCount = [...answers.values()].filter(({ bytes }) => bytes.length === 0).length
  const agreed = chunks.find(({ bytes }) => bytes.length > 0)
  return agreed ?? (emptyCount >= QUORUM ? chunks[0] : undefined)
}
