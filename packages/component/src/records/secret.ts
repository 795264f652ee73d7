/**
 * A secret in a signed JSON record. It is sealed for each node that may use it, and the record
 * remembers who has had it. The daemons of full nodes keep both up to date.
 */
import { isRevoked, type Membership, publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { KnownSecret } from '../core/known-secrets.ts'
import {
  keyHolders,
  openSharedKey,
  type SealedCopies,
  type SharedKey,
  shareKey,
} from './shared-key.ts'

/** The most former holders that an entry remembers for one content, so that its record fits. */
const FORMER_HOLDERS_MAX = 64
/** The most replaced ids that an entry remembers. Each matters until all know it as revoked. */
const REPLACED_HOLDERS_MAX = 4

/** Something in a secret that is replaced by itself, such as a login. */
export interface SecretContent<Entry = never> {
  /** What it is, in words that follow "knows": `the password of a share`. */
  readonly title: string
  /** The command that replaces it, or else what to do. `NAME` stands for the entry's name. */
  readonly fix: string
  /** @default every entry with a sealed secret has it */
  isIn?(entry: Entry, membership: Membership): boolean
  /**
   * Returns true if two secrets have the same value for it.
   * @default they are equal
   */
  isSame?(one: Buffer, other: Buffer): boolean
  /** If true, nobody can accept that a compromised node knows it. */
  readonly mustBeReplaced?: boolean
}

/** @typeParam Entry - the object that has one secret, which is usually a whole record */
export interface SecretSpec<Entry> {
  /** The key prefix of the records. */
  readonly records: string
  /**
   * Returns the entries of a record, as references into it.
   * @default the record itself
   */
  entriesOf?(record: never): readonly Entry[]
  /** The field with the sealed copies. The field `formerHolders` is added beside it. */
  readonly field: string
  /** The object in the entry that has those fields, if it is not the entry itself. */
  readonly within?: string
  /**
   * Returns the text that the copies are bound to. Stored copies open only with the same text.
   * Without it, the secret is kept elsewhere. The copies are then empty, and only say who has it.
   */
  purposeOf?(entry: Entry): string
  /** Returns the name of an entry, if a network can have several. */
  nameOf?(entry: Entry): string
  /** What has the secret, for errors: `the share`. */
  readonly owner: string
  /** Its contents, by names that are unique in a node, such as `share-password`. */
  readonly contents: Readonly<Record<string, SecretContent<Entry>>>
  /**
   * Returns the nodes that get a copy by themselves.
   * @default the full nodes
   */
  usersOf?(entry: Entry, fullNodes: readonly string[]): readonly string[]
}

/** The members of a node's context that secrets need. */
export interface SecretDeps {
  readonly membership: Membership
  readonly seed: Uint8Array
}

export interface SealInit<Entry> {
  /** The entry that it replaces. Who knew a content that is unchanged still knows it. */
  readonly previous?: Entry | undefined
  /** The contents that are new, whatever `isSame` says. */
  readonly replaced?: readonly string[]
  /** @default the result of `usersOf` */
  readonly holders?: readonly string[]
}

type FormerHolders = Readonly<Record<string, readonly string[]>>

/** Seals and opens one kind of secret. Its methods return changed entries, and store nothing. */
export class SharedSecret<Entry extends object = object> {
  readonly spec: SecretSpec<Entry>

  constructor(spec: SecretSpec<Entry>) {
    this.spec = spec
  }

  /** Returns the text that the copies are bound to. */
  purposeOf(entry: Entry): string {
    return this.spec.purposeOf?.(entry) ?? ''
  }

  /** Returns the nodes that have a copy. */
  holdersOf(entry: Entry): string[] {
    return Object.keys(this.#copiesOf(entry))
  }

  /** Returns true if this node can give others a copy. */
  isHeld({ membership }: Pick<SecretDeps, 'membership'>, entry: Entry): boolean {
    return this.spec.purposeOf === undefined || membership.node in this.#copiesOf(entry)
  }

  /** @throws {NotReadyError} `ERR_NODE_NOT_READY`: it has not been sealed for this node yet */
  open({ membership, seed }: SecretDeps, entry: Entry): Buffer {
    const { spec } = this
    const key = this.#keyOf(entry)
    const owner = spec.nameOf ? `${spec.owner} ${spec.nameOf(entry)}` : spec.owner
    return Buffer.from(openSharedKey(key, { self: membership.node, seed }, owner))
  }

  /** Returns the entry with this secret in place of any that it has. */
  seal<Own extends Entry>(
    deps: SecretDeps,
    entry: Own,
    secret: Uint8Array,
    init: SealInit<Entry> = {},
  ): Own {
    const { previous, replaced = [], holders = this.#withUsers(deps, entry, {}) } = init
    const copies = shareKey(secret, { ...this.#keyOf(entry), copies: {} }, holders)
    const before = previous && this.isHeld(deps, previous) ? this.open(deps, previous) : undefined
    return this.#with(deps, entry, copies, (name, { isSame = areEqual }) => {
      if (previous === undefined || replaced.includes(name)) return []
      // A secret that this node cannot open may be the same.
      const isKept = before === undefined || isSame(before, Buffer.from(secret))
      return isKept ? this.knowersOf(previous, name) : []
    })
  }

  /**
   * Returns the entry with copies for exactly these nodes. Those that exist are kept.
   * @throws as {@link open} does, if a node needs a copy
   */
  share(deps: SecretDeps, entry: Entry, holders: readonly string[]): Entry {
    const key = this.#keyOf(entry)
    const isNeeded = holders.some((node) => !(node in key.copies))
    const copies = this.spec.purposeOf
      ? shareKey(isNeeded ? this.open(deps, entry) : Buffer.alloc(0), key, holders)
      : Object.fromEntries(holders.map((node) => [node, '']))
    return this.#with(deps, entry, copies, (name) => this.knowersOf(entry, name))
  }

  /**
   * Returns the nodes that should have a copy. Only revoked nodes lose theirs. A locked-out node
   * gets none but keeps its own, because a full node that has never met it would put that back.
   */
  dueHoldersOf(deps: Pick<SecretDeps, 'membership'>, entry: Entry): string[] {
    return this.#withUsers(deps, entry, this.#copiesOf(entry))
  }

  /** Lists the contents of an entry that revoked or locked-out nodes know. */
  knownToRevoked({ membership }: Pick<SecretDeps, 'membership'>, entry: Entry): KnownSecret[] {
    const name = this.spec.nameOf?.(entry)
    return Object.entries(this.spec.contents).flatMap(([content, { title, fix, isIn }]) => {
      const nodes = this.knowersOf(entry, content).filter((node) => isOut(membership, node))
      if (nodes.length === 0 || isIn?.(entry, membership) === false) return []
      const id = name === undefined ? content : `${content}/${name}`
      const isAnyCompromised = nodes.some((node) => isCompromised(membership, node))
      const lockedOut = nodes.filter((node) => !isRevoked(membership, node))
      const known = { id, content, name, title, fix, nodes, isCompromised: isAnyCompromised }
      return lockedOut.length > 0 ? { ...known, lockedOut } : known
    })
  }

  /** Returns the entry without the memory of which of those nodes know these contents. */
  accept(deps: SecretDeps, entry: Entry, contents: readonly string[]): Entry {
    const isMember = (node: string): boolean => !isOut(deps.membership, node)
    const copies = Object.entries(this.#copiesOf(entry)).filter(([node]) => isMember(node))
    return this.#with(deps, entry, Object.fromEntries(copies), (name) =>
      this.knowersOf(entry, name).filter((node) => isMember(node) || !contents.includes(name)),
    )
  }

  /**
   * Returns the entry in which this node takes the place of its own former id. That id is or will
   * be revoked, but its machine has not left, so it is no reason to replace the secret. It gets no
   * copy again, even from a holder that still counts it as a full node.
   */
  inherit(deps: SecretDeps, entry: Entry, former: string): Entry {
    const knowersOf = (name: string): string[] => this.knowersOf(entry, name)
    if (!Object.keys(this.spec.contents).flatMap(knowersOf).includes(former)) return entry
    const { [former]: _, ...copies } = this.#copiesOf(entry)
    const replacedHolders = [...this.#replacedOf(entry), former].slice(-REPLACED_HOLDERS_MAX)
    const noted = this.#withFields(entry, { ...this.#fieldsOf(entry), replacedHolders })
    return this.#with(deps, noted, copies, (name) => [
      ...new Set(knowersOf(name).map((node) => (node === former ? deps.membership.node : node))),
    ])
  }

  /** Returns the former and the present holders of a content. */
  knowersOf(entry: Entry, content: string): string[] {
    // SAFETY: only `#with` writes this field.
    const former = this.#fieldsOf(entry)['formerHolders'] as FormerHolders | undefined
    return [...new Set([...(former?.[content] ?? []), ...this.holdersOf(entry)])]
  }

  #keyOf(entry: Entry): SharedKey {
    return { purpose: this.purposeOf(entry), copies: this.#copiesOf(entry) }
  }

  #withUsers(
    { membership }: Pick<SecretDeps, 'membership'>,
    entry: Entry,
    copies: SealedCopies,
  ): string[] {
    const { authorities = [] } = membership.status().network ?? {}
    const users = this.spec.usersOf?.(entry, authorities) ?? authorities
    const wanted = users.filter(
      (node) => !this.#replacedOf(entry).includes(node) && !isOut(membership, node),
    )
    return keyHolders(copies, wanted, (node) => isRevoked(membership, node))
  }

  #fieldsOf(entry: Entry): Readonly<Record<string, unknown>> {
    const { within } = this.spec
    // SAFETY: the specification names the object, and its fields are read as unknown.
    const all = entry as Readonly<Record<string, Readonly<Record<string, unknown>>>>
    return within === undefined ? all : (all[within] ?? {})
  }

  #copiesOf(entry: Entry): SealedCopies {
    // SAFETY: only `#with` and the stores of earlier releases have written this field.
    return (this.#fieldsOf(entry)[this.spec.field] ?? {}) as SealedCopies
  }

  #replacedOf(entry: Entry): readonly string[] {
    // SAFETY: only `inherit` writes this field.
    return (this.#fieldsOf(entry)['replacedHolders'] ?? []) as readonly string[]
  }

  #with<Own extends Entry>(
    { membership }: SecretDeps,
    entry: Own,
    copies: SealedCopies,
    knowersOf: (name: string, content: SecretContent<Entry>) => readonly string[],
  ): Own {
    const { field, contents } = this.spec
    const rank = (node: string): number => Number(isCompromised(membership, node))
    const former = Object.entries(contents).flatMap(([name, content]) => {
      const nodes = knowersOf(name, content).filter((node) => !(node in copies))
      const kept = nodes.sort((one, other) => rank(one) - rank(other)).slice(-FORMER_HOLDERS_MAX)
      return kept.length > 0 ? [[name, kept] as const] : []
    })
    const { formerHolders: _, ...rest } = this.#fieldsOf(entry)
    const remembered = former.length > 0 && { formerHolders: Object.fromEntries(former) }
    return this.#withFields(entry, { ...rest, [field]: copies, ...remembered })
  }

  #withFields<Own extends Entry>(entry: Own, fields: object): Own {
    const { within } = this.spec
    // SAFETY: the entry keeps its fields, and the copies keep their type.
    return (within === undefined ? fields : { ...entry, [within]: fields }) as Own
  }
}

function areEqual(one: Buffer, other: Buffer): boolean {
  return one.equals(other)
}

function isOut(membership: Membership, node: string): boolean {
  return isRevoked(membership, node) || membership.isLockedOut?.(node as NodeId) === true
}

function isCompromised({ state }: Membership, node: string): boolean {
  return state?.isNodeCompromised?.(publicKeyOf(node)) === true
}
