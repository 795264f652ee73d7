/**
 * Runs an application's `approve` and `apply`, without I/O. Commands run on a copy of the
 * state, so one that fails halfway changes nothing. A change names the hash of the state
 * after it, so members that compute different states notice that before it is decided.
 */
import type { NodeId } from '@mycelium/interface'
import { checkFields, checkType, warnOnce } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import { COMMAND_BYTES_MAX, STATE_BYTES_MAX } from '../constants.ts'
import type { Hash } from '../wire.ts'
import { jsonOf } from './json.ts'
import type { CommandContext, StateMachineInit } from './service-types.ts'
import { hashOfState, TextState, type Edited, type State } from './state.ts'
import { TreeState } from './tree-state.ts'

/** The conflict key of all commands, because each may read and write the whole state. */
export const STATE_KEY = 'state'

/** The byte that follows the hash of `initial` in the genesis of an incremental group. */
const INCREMENTAL_MARK = '01'

const REDUCER_WARNING =
  'apply of consensus() changed nothing, and returned a value with the shape of the state. What ' +
  'it returns is only the result of submit: change the state in place, as in `state.count += 1`'

/** The data of a change, as JSON. */
export interface Transition {
  readonly commands: readonly unknown[]
  readonly state: Hash
}

/** What `apply` returned for a command, or why the command is rejected. */
export type Outcome = { readonly result: unknown } | Error

/** A change to propose, with the outcomes that its commands have if it is decided. */
export interface Draft {
  readonly data: Uint8Array
  readonly outcomes: readonly Outcome[]
}

/** @throws {TypeError | SyntaxError} a Byzantine member has proposed something else */
export function decodeTransition(data: Uint8Array): Transition {
  const transition = JSON.parse(new TextDecoder().decode(data)) as Transition
  checkFields('change', transition, { commands: 'array', state: 'string' })
  return transition
}

export class StateMachine {
  /** The first state, as JSON. */
  readonly initial: string
  readonly #rules: Omit<StateMachineInit<unknown, unknown, unknown>, 'initial'>

  constructor({ initial, ...rules }: StateMachineInit<unknown, unknown, unknown>) {
    this.initial = jsonOf('initial', initial, STATE_BYTES_MAX)
    this.#rules = rules
  }

  /** What the genesis says of this machine, so that members with another one cannot join. */
  get genesisData(): Uint8Array {
    const mark = this.#rules.incremental ? INCREMENTAL_MARK : ''
    return Buffer.from(hashOfState(this.initial) + mark, 'hex')
  }

  load(json: string): State {
    return this.#rules.incremental ? new TreeState(json) : new TextState(json)
  }

  /**
   * Builds a change from as many of the first commands as it can, and at least one.
   * @param commands - each as JSON
   */
  draft(state: State, commands: readonly string[], proposer: NodeId): Draft {
    try {
      const edit = state.edit()
      const approved: string[] = []
      const results: unknown[] = []
      const outcomes = commands.map((json): Outcome => {
        const command: unknown = JSON.parse(json)
        const objection = this.#objectionTo(edit.value, command, { proposer })
        if (objection !== undefined) return objection
        approved.push(json)
        const result = this.#apply(edit.value, command, { proposer })
        if (result !== edit.value) results.push(result)
        // A later command may change what the result refers to.
        return { result: copyOf(result) }
      })
      const after = edit.finish().hash
      if (after === state.hash && results.some((result) => hasShapeOf(result, state, edit.value))) {
        warnOnce('MYCELIUM_MISUSE', REDUCER_WARNING)
      }
      return { data: Buffer.from(`{"commands":[${approved.join()}],"state":"${after}"}`), outcomes }
    } catch (error) {
      if (commands.length > 1)
        return this.draft(state, commands.slice(0, commands.length / 2), proposer)
      return { data: this.draft(state, [], proposer).data, outcomes: [errorOf(error)] }
    }
  }

  /**
   * Runs a change on a copy of the state, which the caller may commit. `approve` is asked only for
   * a proposal, so that it may become stricter without invalidating the log.
   *
   * @throws {Error} a command is not allowed or fails, or the change names another state
   */
  run(
    state: State,
    { data, proposer }: { readonly data: Uint8Array; readonly proposer: NodeId },
    stage: 'proposed' | 'decided',
  ): Edited {
    const transition = decodeTransition(data)
    const edit = state.edit()
    for (const command of transition.commands) {
      if (stage === 'proposed') {
        jsonOf('command', command, COMMAND_BYTES_MAX)
        const objection = this.#objectionTo(edit.value, command, { proposer })
        if (objection !== undefined) throw objection
      }
      this.#apply(edit.value, command, { proposer })
    }
    const edited = edit.finish()
    if (edited.hash === transition.state) return edited
    throw new Error(
      `${proposer} got another state from its commands: apply must be deterministic and the ` +
        'same on all members, and approve must change nothing',
    )
  }

  #objectionTo(state: unknown, command: unknown, context: CommandContext): Error | undefined {
    const { approve } = this.#rules
    try {
      const verdict = approve ? synchronous('approve', approve(state, command, context)) : true
      checkType('the result of approve', verdict, 'boolean')
      return verdict ? undefined : new Error('approve returned false')
    } catch (error) {
      return errorOf(error)
    }
  }

  #apply(state: unknown, command: unknown, context: CommandContext): unknown {
    return synchronous('apply', this.#rules.apply(state, command, context))
  }
}

function synchronous<Value>(name: string, value: Value): Value {
  if (!(value instanceof Promise)) return value
  // The error below is the one to report, and an unhandled rejection would end the process.
  value.catch(() => {})
  throw new TypeError(`${name} must be synchronous, got a Promise from it`)
}

/** Returns whether a result is an array like the state, or an object with all of its keys. */
function hasShapeOf(result: unknown, state: State, value: object): boolean {
  if (typeof result !== 'object' || result === null) return false
  if (Array.isArray(value) || Array.isArray(result)) {
    return Array.isArray(value) && Array.isArray(result)
  }
  for (const key of state.keys()) if (!Object.hasOwn(result, key)) return false
  return true
}

function copyOf(result: unknown): unknown {
  try {
    return structuredClone(result)
  } catch {
    // The parts of an incremental state are proxies, which only JSON can copy. For anything else
    // that cannot be cloned, this throws an error that names the place.
    return JSON.parse(jsonOf('the result of apply', result, Infinity))
  }
}
