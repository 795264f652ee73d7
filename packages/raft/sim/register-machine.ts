/** A command of the simulated state machine: named registers with client sessions. */

export interface Command {
  readonly client: string
  /** The client's sequence number. A repeated command gets the same response. */
  readonly serial: number
  readonly kind: 'swap' | 'compare-and-set' | 'get'
  readonly key: string
  /** The value to write. */
  readonly value: string
  /** The value that `compare-and-set` expects. */
  readonly expected: string
  /** The id of the proposal. One command may be proposed several times. */
  readonly by?: string
}

/** Applies an operation to one register. `swap` and `get` return the old value. */
export function applyToRegister(
  old: string,
  { kind, value, expected }: Pick<Command, 'kind' | 'value' | 'expected'>,
): { readonly state: string; readonly output: string } {
  if (kind === 'get') return { state: old, output: old }
  if (kind === 'swap') return { state: value, output: old }
  return old === expected ? { state: value, output: 'set' } : { state: old, output: 'differs' }
}

interface Session {
  readonly serial: number
  readonly output: string
}

export class RegisterMachine {
  #registers = new Map<string, string>()
  #sessions = new Map<string, Session>()

  get(key: string): string {
    return this.#registers.get(key) ?? ''
  }

  /** Applies a command. Returns `undefined` if a later one of this client was already applied. */
  apply(command: Command): string | undefined {
    const last = this.#sessions.get(command.client)
    if (last !== undefined && command.serial <= last.serial) {
      return command.serial === last.serial ? last.output : undefined
    }
    const { state, output } = applyToRegister(this.get(command.key), command)
    this.#registers.set(command.key, state)
    this.#sessions.set(command.client, { serial: command.serial, output })
    return output
  }

  save(): Uint8Array {
    const sorted = <T>(map: ReadonlyMap<string, T>): readonly (readonly [string, T])[] =>
      [...map].sort(([a], [b]) => (a < b ? -1 : 1))
    return encode([sorted(this.#registers), sorted(this.#sessions)])
  }

  /** Loads a saved state. Empty data means the initial state. */
  load(data: Uint8Array): void {
    const [registers, sessions] = data.length === 0 ? [[], []] : (decode(data) as never)
    this.#registers = new Map(registers)
    this.#sessions = new Map(sessions)
  }
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()

export function encode(value: unknown): Uint8Array {
  return encoder.encode(JSON.stringify(value))
}

export function decode(bytes: Uint8Array): unknown {
  return JSON.parse(decoder.decode(bytes))
}
