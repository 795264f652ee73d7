/** Runs the node's commands, with the types of their specifications. */
import type { ACCESS_COMMANDS } from '@mycelium/access/component'
import type { BACKUP_COMMANDS } from '@mycelium/backup/component'
import type { NodeCommands, OptionsOf, ResultOf } from '@mycelium/component'
import type { PROJECT_COMMANDS } from '@mycelium/compose/component'
import type { HISTORY_COMMANDS, OVERVIEW_COMMANDS } from '@mycelium/events/component'
import type { MACHINE_COMMANDS, PLACEMENT_COMMANDS } from '@mycelium/management/component'
import type { LINKS_COMMANDS } from '@mycelium/rhizomorph/component'
import type { VOLUME_COMMANDS } from '@mycelium/storage/component'
import type { LAN_COMMANDS } from '@mycelium/lan'
import type { COST_COMMANDS, SCREEN_COMMANDS, VM_COMMANDS } from '@mycelium/vms'
import type { LOAD_COMMANDS, PAGE_COMMANDS } from '../../src/component/index.ts'
import { type CommandLine, HEARTBEAT_MS, type StreamInput } from '../../src/wire.ts'
import { fromBase64 } from './base64.ts'
import { NoContactError, parse, post } from './http.ts'

type Specs = NodeCommands &
  typeof ACCESS_COMMANDS &
  typeof BACKUP_COMMANDS &
  typeof COST_COMMANDS &
  typeof HISTORY_COMMANDS &
  typeof LAN_COMMANDS &
  typeof LINKS_COMMANDS &
  typeof LOAD_COMMANDS &
  typeof MACHINE_COMMANDS &
  typeof OVERVIEW_COMMANDS &
  typeof PAGE_COMMANDS &
  typeof PLACEMENT_COMMANDS &
  typeof PROJECT_COMMANDS &
  typeof SCREEN_COMMANDS &
  typeof VM_COMMANDS &
  typeof VOLUME_COMMANDS

export type CommandName = keyof Specs
export type Input<Name extends CommandName> = OptionsOf<Specs[Name]>
export type Result<Name extends CommandName> = ResultOf<Specs[Name]>

/** How long the node may be silent. A booting guest can starve its daemon during an action. */
const SILENCE_MS_MAX = { read: 3 * HEARTBEAT_MS, action: 120_000 }

/** A line of progress, or of a service's log. */
export interface Message {
  readonly type: string
  readonly line?: string
  readonly service?: string
}

export interface CallOptions {
  readonly signal?: AbortSignal
  /** True if the command should go on when this page is closed. */
  readonly isDetached?: boolean
  readonly onMessage?: (message: Message) => void
  readonly onBytes?: (bytes: Uint8Array) => void
  /** Gets the function that passes input to the running command. */
  readonly onOpen?: (send: (input: StreamInput) => Promise<unknown>) => void
}

/** Runs a command. Rejects with its error, or with a {@link NoContactError}. */
export async function call<Name extends CommandName>(
  name: Name,
  input: Input<Name>,
  { signal, isDetached, onMessage, onBytes, onOpen }: CallOptions = {},
): Promise<Result<Name>> {
  const ended = new AbortController()
  const end = (): void => ended.abort()
  const silenceMs = isDetached || onOpen ? SILENCE_MS_MAX.action : SILENCE_MS_MAX.read
  let silence = setTimeout(end, silenceMs)
  signal?.addEventListener('abort', end)
  try {
    const path = `/commands/${name}${isDetached ? '?detached' : ''}`
    for await (const text of linesOf(await post(path, input, ended.signal))) {
      clearTimeout(silence)
      silence = setTimeout(end, silenceMs)
      if (text === '') continue
      const line = parse<CommandLine>(text)
      if ('result' in line) return line.result as Result<Name>
      if ('error' in line) throw new Error(line.error.message)
      if ('stream' in line) onOpen?.((more) => post(`/streams/${line.stream}`, more, ended.signal))
      else if ('bytes' in line) onBytes?.(fromBase64(line.bytes))
      else onMessage?.(line.message as Message)
    }
    throw new NoContactError()
  } finally {
    clearTimeout(silence)
    signal?.removeEventListener('abort', end)
  }
}

/** Yields the whole lines of a response, until it ends or breaks off. */
async function* linesOf({ body }: Response): AsyncIterable<string> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
  for (let rest = ''; ;) {
    const chunk = await reader?.read().catch(() => undefined)
    if (chunk?.value === undefined) return
    const lines = chunk.value.split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop() ?? ''
    yield* lines
  }
}
