/**
 * A proxy that behaves like a deep copy of an object or array, but copies nothing. It reads from a
 * tree, and records the writes beside it.
 */
import { inspect } from 'node:util'

/** A JSON value whose objects are maps, which know their size and have no special keys. */
export type Tree = null | boolean | number | string | Branch
export type Branch = Tree[] | Map<string, Tree>

export const isBranch = (tree: Tree | undefined): tree is Branch =>
  typeof tree === 'object' && tree !== null

const LENGTH_MAX = 2 ** 32 - 1

/** Returns the array index that a key stands for, or `NaN`, which fails every comparison. */
export function indexOf(key: string): number {
  const index = Number(key) >>> 0
  return String(index) === key && index < LENGTH_MAX ? index : NaN
}

/** Lets `console.log` show the contents. It looks for this on the target, and passes the proxy. */
function show(this: object): object {
  return Array.isArray(this) ? [...(this as unknown[])] : { ...this }
}

export class Overlay implements ProxyHandler<object> {
  readonly base: Branch
  readonly proxy: object
  /** The assigned values. They may contain proxies, and may change until the edit is finished. */
  readonly written: Map<string, unknown> = new Map()
  /** The deleted keys of `base`. One that is written again becomes the last key. */
  readonly deleted: Set<string> = new Set()
  /** The overlays of the branches that were read, unless their key was then written or deleted. */
  readonly children: Map<string, Overlay> = new Map()
  /** The present length of an array. */
  length: number
  /** The least length that an array has had. The items of `base` from there on are gone. */
  lengthMin: number

  constructor(base: Branch) {
    this.base = base
    this.length = this.lengthMin = Array.isArray(base) ? base.length : 0
    const target = Object.assign(Array.isArray(base) ? [] : {}, { [inspect.custom]: show })
    this.proxy = new Proxy(target, this)
  }

  /** Whether nothing was written here, and no branch below was read. */
  get isUntouched(): boolean {
    const isResized =
      Array.isArray(this.base) && this.lengthMin < Math.max(this.length, this.base.length)
    return !isResized && this.written.size + this.deleted.size + this.children.size === 0
  }

  /** Returns what `base` has under a key, unless that was deleted. */
  kept(key: string): Tree | undefined {
    if (this.deleted.has(key)) return undefined
    if (!Array.isArray(this.base)) return this.base.get(key)
    const index = indexOf(key)
    return index < this.lengthMin ? this.base[index] : undefined
  }

  get(target: object, key: string | symbol): unknown {
    if (typeof key === 'symbol') return Reflect.get(target, key)
    if (this.#isLength(key)) return this.length
    if (this.written.has(key)) return this.written.get(key)
    const tree = this.kept(key)
    if (tree === undefined) return key === '__proto__' ? undefined : Reflect.get(target, key)
    if (!isBranch(tree)) return tree
    const child = this.children.getOrInsertComputed(key, () => new Overlay(tree))
    return child.proxy
  }

  set(_target: object, key: string | symbol, value: unknown): boolean {
    if (typeof key === 'symbol') return false
    if (this.#isLength(key)) return this.#resize(Number(value))
    // `state.all = state.all ?? {}` must not count as a write of everything in it.
    if (isBranch(this.kept(key)) && value && value === this.children.get(key)?.proxy) return true
    this.children.delete(key)
    this.written.set(key, value)
    if (Array.isArray(this.base) && indexOf(key) >= this.length) this.length = indexOf(key) + 1
    return true
  }

  deleteProperty(_target: object, key: string | symbol): boolean {
    if (typeof key === 'symbol' || this.#isLength(key)) return false
    this.children.delete(key)
    this.written.delete(key)
    if (this.kept(key) !== undefined) this.deleted.add(key)
    return true
  }

  has(target: object, key: string | symbol): boolean {
    return this.#owns(key) || key in target
  }

  ownKeys(): string[] {
    const kept = Array.from(this.base.keys(), String).filter((key) => this.kept(key) !== undefined)
    // An ordinary object puts the keys in the order that the language defines.
    const keys = Object.keys(
      Object.fromEntries([...kept, ...this.written.keys()].map((key) => [key, 0])),
    )
    return Array.isArray(this.base) ? [...keys, 'length'] : keys
  }

  getOwnPropertyDescriptor(target: object, key: string | symbol): PropertyDescriptor | undefined {
    if (this.#isLength(key)) return { value: this.length, writable: true }
    if (!this.#owns(key)) return undefined
    return { value: this.get(target, key), writable: true, enumerable: true, configurable: true }
  }

  defineProperty(): never {
    return refuse('Object.defineProperty')
  }

  setPrototypeOf(): never {
    return refuse('Object.setPrototypeOf')
  }

  preventExtensions(): never {
    return refuse('Object.freeze')
  }

  #isLength(key: string | symbol): boolean {
    return key === 'length' && Array.isArray(this.base)
  }

  #owns(key: string | symbol): boolean {
    return typeof key === 'string' && (this.written.has(key) || this.kept(key) !== undefined)
  }

  #resize(length: number): true {
    if (length >>> 0 !== length) throw new RangeError(`Invalid array length: ${length}`)
    // The shorter of the two loops keeps both `pop` and the clearing of a long array quick.
    if (this.length - length <= this.written.size) {
      for (let index = length; index < this.length; index++) this.written.delete(String(index))
    } else {
      for (const key of this.written.keys()) if (indexOf(key) >= length) this.written.delete(key)
    }
    this.length = length
    this.lengthMin = Math.min(this.lengthMin, length)
    return true
  }
}

function refuse(call: string): never {
  throw new TypeError(`an incremental state allows only assignments and delete, got ${call}`)
}
