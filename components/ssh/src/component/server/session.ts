/** Runs the command of a session, and translates its messages into standard streams. */
import { type CallAs, type RemoteCall, UsageError } from '@mycelium/component'
import { inOneLine } from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import type { Route } from '../../core/route.ts'
import type { Channel, OutputStream } from './channel.ts'

/** The exit code of a command that is refused or fails. OpenSSH uses it for its own failures. */
const EXIT_FAILED = 255
/** The size limit of the JSON on the standard input of `call`. */
const INPUT_BYTES_MAX = 2 ** 20

interface SessionDeps {
  readonly channel: Channel
  readonly call: (command: RemoteCall) => ReturnType<CallAs>
  /** Writes a line to the standard error. */
  readonly tell: (line: string) => Promise<void>
}

/** What this reads of the messages of `project.exec` and `project.engine`. */
type Message = Uint8Array | { readonly stream?: OutputStream; readonly line?: string }

/** Returns the exit code. Rejects if the channel closes first. */
export async function runSession(deps: SessionDeps, route: Route): Promise<number> {
  const outcome =
    route.kind === 'refusal'
      ? { error: route }
      : await (route.kind === 'call' ? runCall(deps, route) : runStream(deps, route))
  if ('result' in outcome) return (outcome.result as { readonly exitCode?: number }).exitCode ?? 0
  await deps.tell(outcome.error.message)
  return EXIT_FAILED
}

function runStream(
  { channel, call, tell }: SessionDeps,
  { name, input }: Extract<Route, { kind: 'stream' }>,
): ReturnType<CallAs> {
  let stream: OutputStream = 'stdout'
  const send = async (message: Message): Promise<void> => {
    if (message instanceof Uint8Array) await channel.write(stream, message)
    else if (message.line !== undefined) await tell(message.line)
    else stream = message.stream ?? stream
  }
  const conversation = { send, receive: () => channel.receive() }
  return call({ name, input: () => Promise.resolve(input), conversation })
}

/** Prints a line of JSON for each message, and one for the outcome. */
async function runCall(
  { channel, call }: SessionDeps,
  { name, json }: Extract<Route, { kind: 'call' }>,
): ReturnType<CallAs> {
  const print = (value: object) => channel.write('stdout', `${inOneLine(JSON.stringify(value))}\n`)
  const send = (message: object): Promise<void> =>
    print(
      message instanceof Uint8Array
        ? { bytes: Buffer.from(message).toString('base64') }
        : { message },
    )
  const input = async (): Promise<unknown> => {
    const text = json === '-' ? await readInput(channel) : json
    try {
      return JSON.parse(text)
    } catch {
      // The parser's message quotes the text, which may be secret.
      throw new UsageError('the input must be JSON')
    }
  }
  const receive = async () => (json === '-' ? { type: 'end' } : await channel.receive())
  const outcome = await call({ name, input, conversation: { send, receive } })
  await print(outcome)
  return outcome
}

async function readInput(channel: Channel): Promise<string> {
  const input = Buffer.alloc(INPUT_BYTES_MAX)
  for (let size = 0; size <= INPUT_BYTES_MAX;) {
    const part = await channel.receive()
    if (!(part instanceof Uint8Array)) return decodeText(input.subarray(0, size))
    input.set(part.subarray(0, INPUT_BYTES_MAX - size), size)
    size += part.length
  }
  throw new UsageError(`the input may have at most ${INPUT_BYTES_MAX} bytes`)
}
