/** How a member holds the state of a machine, and the default way: as one text of JSON. */
import { hash } from 'node:crypto'
import { STATE_BYTES_MAX } from '../constants.ts'
import type { Hash } from '../wire.ts'
import { jsonOf, parseFrozen } from './json.ts'

export interface State {
  readonly json: string
  /** The state as a deeply frozen value, which later changes leave alone. */
  readonly frozen: unknown
  /** What a change that leads to this state names. */
  readonly hash: Hash
  /** Returns the keys of the outermost object. */
  keys(): Iterable<string>
  edit(): Edit
}

/** A copy of a state that commands may change. */
export interface Edit {
  readonly value: object
  /** @throws {TypeError | RangeError} `value` is no longer JSON, or is too large */
  finish(): Edited
}

export interface Edited {
  readonly hash: Hash
  /** Makes the edit the state. No other edit may have been committed since this one began. */
  commit(): void
}

export const hashOfState = (json: string): Hash => hash('sha256', json)

/** A state of which each edit copies and hashes everything. */
export class TextState implements State {
  json: string
  hash: Hash
  #frozen: object | undefined

  constructor(json: string) {
    this.json = json
    this.hash = hashOfState(json)
  }

  get frozen(): object {
    return (this.#frozen ??= parseFrozen(this.json) as object)
  }

  keys(): Iterable<string> {
    return Object.keys(this.frozen)
  }

  edit(): Edit {
    const value = JSON.parse(this.json) as object
    return { value, finish: () => this.#finish(value) }
  }

  #finish(value: object): Edited {
    const json = jsonOf('state', value, STATE_BYTES_MAX)
    const after = hashOfState(json)
    const commit = (): void => {
      if (after !== this.hash) this.#frozen = undefined
      this.json = json
      this.hash = after
    }
    return { hash: after, commit }
  }
}
