/** Admits the commands of an authenticated caller: the I/O shell around `core/decide.ts`. */
import {
  type AccessRule,
  type Admission,
  ForbiddenError,
  NotReadyError,
  ReconcileLoop,
  type RemoteCaller,
  UsageError,
} from '@mycelium/component'
import type { Accounts } from '../core/accounts.ts'
import { type AccessRequest, decide, homeOf } from '../core/decide.ts'
import { formatGrants, type Grants, hasRole, NETWORK } from '../core/grants.ts'
import type { Context } from './context.ts'

/** How often the caller of a running command is checked again. */
const RECHECK_INTERVAL_MS = 2_000
/** How long a command above `read` goes on without a majority. One more check ends it by 30 s. */
const UNCONFIRMED_MS_MAX = 22_000

type Fields = Readonly<Record<string, unknown>>

/** Limits how many commands of one kind each person runs at a time. */
export interface CommandLimit {
  /** The owner of each running command, across all callers. */
  readonly running: Map<object, string>
  readonly runningMax: number
}

type CallerDeps = Omit<Context, 'call'> & CommandLimit

/** What authentication has found out. */
interface Identity {
  readonly name: string
  /** The person, or the key that has none. */
  readonly owner: string
  readonly keyHash: string
  readonly address: string
  /** The result of `tryRead` for this request. */
  readonly current: Accounts | undefined
  /** Returns its grants, or throws if its credentials are no longer valid. */
  readonly grantsIn: (accounts: Accounts) => Grants
}

/** @throws {NotReadyError} if the owner lets nobody in while the node reaches no majority */
export function checkStaleLogins({ staleLogins = true }: Pick<Context, 'staleLogins'>): void {
  if (staleLogins) return
  throw new NotReadyError('this node reaches no majority, and the setting staleLogins is off', {
    fix: 'try another node, or run the command on this one',
  })
}

/** The caller of one request. */
export class Caller implements RemoteCaller {
  readonly name: string
  readonly owner: string
  readonly address: string
  readonly #deps: CallerDeps
  readonly #identity: Identity
  #current: Accounts | undefined

  constructor(deps: CallerDeps, identity: Identity) {
    this.name = identity.name
    this.owner = identity.owner
    this.address = identity.address
    this.#deps = deps
    this.#identity = identity
    this.#current = identity.current
  }

  /** True if the caller is known only from the last known state. */
  get isStale(): boolean {
    return this.#current === undefined
  }

  get #grants(): Grants {
    return this.#identity.grantsIn(this.#current ?? this.#deps.store.cached)
  }

  screen(rule: AccessRule): void {
    this.#check({ rule })
    this.#checkMajority(rule)
  }

  async admit(rule: AccessRule, input: Fields): Promise<Admission> {
    const { running, runningMax, askState } = this.#deps
    const { name, keyHash, owner } = this.#identity
    // The caller may have held its input back since it was authenticated.
    this.#current &&= await this.#deps.store.tryRead()
    this.screen(rule)
    const { target, namespace } = await askState(() => this.#locate(rule, input))
    // SAFETY: the rule and the validated input belong to the same command.
    const request = { rule, namespace, beyond: rule.beyondNamespace?.(input as never) }
    this.#check(request)
    if ([...running.values()].filter((one) => one === owner).length >= runningMax)
      throw new NotReadyError(`${owner} runs ${runningMax} commands already`, { fix: 'end one' })
    const useNetworkAdmin = (beyond: string): void => {
      request.beyond = beyond
      this.#check(request)
    }
    const isNetworkAdmin = hasRole(this.#grants, NETWORK, 'admin')
    const actor = { name, keyHash, grants: formatGrants(this.#grants), target, namespace }
    const ended = new AbortController()
    running.set(ended, owner)
    return {
      actor: { ...actor, ...(isNetworkAdmin && { useNetworkAdmin }) },
      revoked: this.#watch(request, ended.signal),
      filter: (result) => askState(() => this.#filter(rule, result as Fields)),
      [Symbol.dispose]: () => {
        running.delete(ended)
        ended.abort()
      },
    }
  }

  #check(request: AccessRequest): void {
    const decision = decide(this.#grants, request)
    if (!decision.isAllowed)
      throw new ForbiddenError(`${this.name} may not do that: ${decision.lack}`)
  }

  #checkMajority({ role }: AccessRule): void {
    if (!this.isStale) return
    checkStaleLogins(this.#deps)
    if (role === 'read') return
    throw new NotReadyError('this node reaches no majority, so it only lets remote callers read', {
      fix: 'try again, which asks another node first',
    })
  }

  /** Finds the namespace of the command's target. No handler sees a target that has none. */
  async #locate(rule: AccessRule, input: Fields): Promise<{ target?: string; namespace?: string }> {
    const { on, lists } = rule
    const wanted = input['namespace']
    const chosen = typeof wanted === 'string' ? wanted : homeOf(this.#grants)
    if (typeof on === 'string') return on === 'namespace' && !lists ? { namespace: chosen } : {}
    const target = input[on.field]
    if (target === undefined && lists) return {}
    if (typeof target !== 'string') throw new UsageError('name a project or a VM')
    const [namespace, ...others] = await this.#deps.contents.namespacesOf(target, {})
    for (const other of others) this.#check({ rule, namespace: other })
    if (namespace !== undefined) return { target, namespace }
    if (!on.creates) throw new UsageError(`there is no project or VM ${target}`)
    return { target, namespace: chosen }
  }

  /** Returns a signal that aborts when the request would no longer be admitted. */
  #watch(request: AccessRequest, signal: AbortSignal): AbortSignal {
    const { clock } = this.#deps
    const revoked = new AbortController()
    // A login and a logout remove their own key.
    if (request.rule.on === 'self') return revoked.signal
    const times = { intervalMs: RECHECK_INTERVAL_MS, firstDelayMs: RECHECK_INTERVAL_MS }
    let confirmedAt = clock.now()
    void new ReconcileLoop(this.#deps, { name: 'caller', ...times, signal }).run(async () => {
      this.#current = await this.#deps.store.tryRead()
      if (!this.isStale) confirmedAt = clock.now()
      try {
        this.#check(request)
        if (clock.now() - confirmedAt >= UNCONFIRMED_MS_MAX) this.#checkMajority(request.rule)
      } catch (error) {
        revoked.abort(error)
      }
    })
    return revoked.signal
  }

  async #filter(rule: AccessRule, result: Fields): Promise<Fields> {
    if (rule.lists === undefined) return result
    const { field, by, also = [] } = rule.lists
    const owned = Map.groupBy(
      await this.#deps.contents.listTargets({}),
      ({ name }): unknown => name,
    )
    const grants = this.#grants
    const ownersOf = (name: unknown) =>
      rule.on === 'namespace' ? [{ namespace: String(name) }] : owned.get(name)
    const isVisible = (entry: Fields): boolean =>
      ownersOf(entry[by])?.every(
        ({ namespace }) => decide(grants, { rule, namespace }).isAllowed,
      ) ?? false
    const lists = [field, ...also.filter((name) => result[name] !== undefined)]
    const visible = lists.map(
      (name) => [name, (result[name] as Fields[]).filter(isVisible)] as const,
    )
    return { ...result, ...Object.fromEntries(visible) }
  }
}
