/**
 * The state of a group with `incremental: true`. An edit costs time in proportion to what it reads
 * and writes (ADR 182).
 *
 * Its hash is the sum, modulo 2^256, of one SHA-256 for each value in it. That covers the hash of
 * the value's parent, its key, and its JSON or opening bracket. So the sum depends only on the
 * contents, and an edit subtracts the terms of the old values and adds those of the new ones.
 */
import { hash } from 'node:crypto'
import { checkRange } from '@mycelium/interface'
import { JSON_DEPTH_MAX, STATE_BYTES_MAX } from '../constants.ts'
import type { Hash } from '../wire.ts'
import { jsonOf } from './json.ts'
import { indexOf, isBranch, Overlay, type Branch, type Tree } from './overlay.ts'
import type { Edit, Edited, State } from './state.ts'

/** The hash and the size as JSON of a state, while values are added to it and removed. */
class Totals {
  sum = 0n
  sizeBytes = 2

  get hash(): Hash {
    return BigInt.asUintN(256, this.sum).toString(16).padStart(64, '0')
  }

  /** Counts a value with its key and a comma. The key of an array's item is a number. */
  count(sign: 1 | -1, parent: Hash, key: string | number, tree: Tree): void {
    const [name, token] = [JSON.stringify(key), tokenOf(tree)]
    const term = termOf(parent, name, token)
    this.sum += sign === 1 ? BigInt(`0x${term}`) : -BigInt(`0x${term}`)
    const nameBytes = typeof key === 'number' ? 0 : Buffer.byteLength(name) + 1
    this.sizeBytes += sign * (nameBytes + (isBranch(tree) ? 2 : Buffer.byteLength(token)) + 1)
    if (isBranch(tree)) this.countItems(sign, term, tree)
  }

  countItems(sign: 1 | -1, term: Hash, branch: Branch): void {
    for (const [key, item] of branch.entries()) this.count(sign, term, key, item)
    this.countLastComma(sign, sizeOf(branch))
  }

  /** Corrects the size for the last item of a branch, which has no comma. */
  countLastComma(sign: 1 | -1, itemCount: number): void {
    if (itemCount > 0) this.sizeBytes -= sign
  }
}

/** Where a branch is in the state. */
interface Place {
  /** The expression by which errors name it. */
  readonly path: string
  /** Its term of the sum, which is empty for the root. */
  readonly term: Hash
  readonly depth: number
}

/** The totals after an edit, and the writes to the tree that commit it. */
interface Plan {
  readonly totals: Totals
  readonly writes: (() => void)[]
}

export class TreeState implements State {
  readonly #root: Branch
  /** The frozen copy of each branch that has not changed since it was last read. */
  readonly #frozen = new WeakMap<Branch, object>()
  #totals = new Totals()

  constructor(json: string) {
    this.#root = treeOf(JSON.parse(json)) as Branch
    this.#totals.countItems(1, '', this.#root)
  }

  get json(): string {
    return JSON.stringify(this.frozen)
  }

  get frozen(): unknown {
    return this.#freeze(this.#root)
  }

  get hash(): Hash {
    return this.#totals.hash
  }

  keys(): Iterable<string> {
    return Array.isArray(this.#root) ? [] : this.#root.keys()
  }

  edit(): Edit {
    const overlay = new Overlay(this.#root)
    return { value: overlay.proxy, finish: () => this.#finish(overlay) }
  }

  #finish(overlay: Overlay): Edited {
    const plan: Plan = { totals: Object.assign(new Totals(), this.#totals), writes: [] }
    this.#plan(plan, overlay, { path: 'state', term: '', depth: 1 })
    checkRange("state's size as JSON", plan.totals.sizeBytes, [0, STATE_BYTES_MAX])
    const commit = (): void => {
      for (const write of plan.writes) write()
      this.#totals = plan.totals
    }
    return { hash: plan.totals.hash, commit }
  }

  #plan(plan: Plan, overlay: Overlay, place: Place): void {
    const { base } = overlay
    const writesBefore = plan.writes.length
    if (Array.isArray(base)) planArray(plan, overlay, base, place)
    else planObject(plan, overlay, base, place)
    for (const [key, child] of overlay.children) {
      if (overlay.kept(key) === undefined || child.isUntouched) continue
      const name = Array.isArray(base) ? key : JSON.stringify(key)
      this.#plan(plan, child, {
        path: Array.isArray(base) ? `${place.path}[${key}]` : `${place.path}.${key}`,
        term: termOf(place.term, name, tokenOf(child.base)),
        depth: place.depth + 1,
      })
    }
    if (plan.writes.length > writesBefore) plan.writes.push(() => this.#frozen.delete(base))
  }

  #freeze(tree: Tree): unknown {
    if (!isBranch(tree)) return tree
    const known = this.#frozen.get(tree)
    if (known !== undefined) return known
    const value = Array.isArray(tree)
      ? tree.map((item) => this.#freeze(item))
      : Object.fromEntries(Array.from(tree, ([key, item]) => [key, this.#freeze(item)]))
    this.#frozen.set(tree, Object.freeze(value))
    return value
  }
}

function planObject(plan: Plan, overlay: Overlay, base: Map<string, Tree>, place: Place): void {
  const { totals, writes } = plan
  let size = base.size - overlay.deleted.size
  for (const key of overlay.deleted) {
    totals.count(-1, place.term, key, base.get(key) as Tree)
    writes.push(() => base.delete(key))
  }
  for (const [key, value] of overlay.written) {
    const old = overlay.kept(key)
    const tree = value === undefined ? undefined : checked(`${place.path}.${key}`, value, place)
    if (old !== undefined) totals.count(-1, place.term, key, old)
    if (tree !== undefined) totals.count(1, place.term, key, tree)
    size += Number(tree !== undefined) - Number(old !== undefined)
    writes.push(() => (tree === undefined ? base.delete(key) : base.set(key, tree)))
  }
  totals.countLastComma(-1, base.size)
  totals.countLastComma(1, size)
}

function planArray(plan: Plan, overlay: Overlay, base: Tree[], place: Place): void {
  const { totals, writes } = plan
  const { length, lengthMin } = overlay
  const replace = (index: number): void => {
    if (index < base.length) totals.count(-1, place.term, index, base[index] as Tree)
    if (index >= length) return
    // A hole is `undefined`, which is refused, so an absurd length ends at its first item.
    const tree = checked(`${place.path}[${index}]`, overlay.written.get(String(index)), place)
    totals.count(1, place.term, index, tree)
    writes.push(() => (base[index] = tree))
  }
  for (const key of new Set([...overlay.deleted, ...overlay.written.keys()])) {
    if (indexOf(key) < lengthMin) replace(indexOf(key))
  }
  for (let index = lengthMin; index < Math.max(length, base.length); index++) replace(index)
  if (length < base.length) writes.push(() => (base.length = length))
  totals.countLastComma(-1, base.length)
  totals.countLastComma(1, length)
}

/** Copies a value that was assigned in the branch at `place`, or throws unless it is JSON. */
function checked(path: string, value: unknown, place: Place): Tree {
  return treeOf(JSON.parse(jsonOf(path, value, STATE_BYTES_MAX, JSON_DEPTH_MAX - place.depth)))
}

function treeOf(value: unknown): Tree {
  if (typeof value !== 'object' || value === null) return value as Tree
  if (Array.isArray(value)) return value.map(treeOf)
  return new Map(Object.entries(value).map(([key, item]) => [key, treeOf(item)]))
}

const sizeOf = (branch: Branch): number => (Array.isArray(branch) ? branch.length : branch.size)

function tokenOf(tree: Tree): string {
  if (!isBranch(tree)) return JSON.stringify(tree)
  return Array.isArray(tree) ? '[' : '{'
}

const termOf = (parent: Hash, name: string, token: string): Hash =>
  hash('sha256', `${parent}/${name}:${token}`)
