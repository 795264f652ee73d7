/**
 * Runs an application's `approve` and `apply`, without I/O. A state is its JSON, and commands run
 * on a copy of it, so one that fails halfway changes nothing. A change names the hash of the state
 * after it, so members that compute different states notice that before it is decided.
 */
import { hash } from 'node:crypto'
import type { NodeId } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import { COMMAND_BYTES_MAX, STATE_BYTES_MAX } from '../constants.ts'
import type { Hash } from '../wire.ts'
import { jsonOf } from './json.ts'
import type { CommandContext, StateMachineInit } from './service-types.ts'

/** The conflict key of all commands, because each may read and write the whole state. */
export const STATE_KEY = 'state'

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

export const hashOfState = (state: string): Hash => hash('sha256', state)

/** @throws {TypeError | SyntaxError} a Byzantine member has proposed something else */
export function decodeTransition(data: Uint8Array): Transition {
  const transition = JSON.parse(new TextDecoder().decode(data)) as Transition
  checkFields('change', transition, { commands: 'array', state: 'string' })
  return transition
}

export class StateMachine {
  readonly initial: string
  readonly #rules: Omit<StateMachineInit<unknown, unknown, unknown>, 'initial'>

  constructor({ initial, ...rules }: StateMachineInit<unknown, unknown, unknown>) {
    this.initial = jsonOf('initial', initial, STATE_BYTES_MAX)
    this.#rules = rules
  }

  /**
   * Builds a change from as many of the first commands as it can, and at least one.
   * @param commands - each as JSON
   */
  draft(state: string, commands: readonly string[], proposer: NodeId): Draft {
    try {
      const copy: unknown = JSON.parse(state)
      const approved: string[] = []
      const outcomes = commands.map((json): Outcome => {
        const command: unknown = JSON.parse(json)
        const objection = this.#objectionTo(copy, command, { proposer })
        if (objection !== undefined) return objection
        approved.push(json)
        // A later command may change what the result refers to.
        return { result: structuredClone(this.#apply(copy, command, { proposer })) }
      })
      const after = hashOfState(jsonOf('state', copy, STATE_BYTES_MAX))
      return { data: Buffer.from(`{"commands":[${approved.join()}],"state":"${after}"}`), outcomes }
    } catch (error) {
      if (commands.length > 1)
        return this.draft(state, commands.slice(0, commands.length / 2), proposer)
      return { data: this.draft(state, [], proposer).data, outcomes: [errorOf(error)] }
    }
  }

  /**
   * Returns the state after a change. `approve` is asked only for a proposal, so that it may become
   * stricter without invalidating the log.
   *
   * @throws {Error} a command is not allowed or fails, or the change names another state
   */
  run(
    state: string,
    { data, proposer }: { readonly data: Uint8Array; readonly proposer: NodeId },
    stage: 'proposed' | 'decided',
  ): string {
    const transition = decodeTransition(data)
    const copy: unknown = JSON.parse(state)
    for (const command of transition.commands) {
      if (stage === 'proposed') {
        jsonOf('command', command, COMMAND_BYTES_MAX)
        const objection = this.#objectionTo(copy, command, { proposer })
        if (objection !== undefined) throw objection
      }
      this.#apply(copy, command, { proposer })
    }
    const after = jsonOf('state', copy, STATE_BYTES_MAX)
    if (hashOfState(after) === transition.state) return after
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
