import { isFullNode, type NodeContext } from '@mycelium/component'
import type { SecretDeps } from '@mycelium/component/records'
import type { MonotonicMs } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import type { VmDefinition } from '../definition.ts'
import type { NewFormats } from '../placement/new-formats.ts'
import { type OpenedVm, openUserData, sealUserData, USER_DATA } from '../secret.ts'
import type { VmStore } from '../store.ts'

/** The version of a definition with sealed user data. */
const SEALED = 11
/** How long a new host waits until a full node has sealed the key for it. */
const KEY_WAIT_MS = 10_000
const RETRY_MS = 10_000

export interface UserDataDeps extends NodeContext, SecretDeps {
  readonly formats: Pick<NewFormats, 'isReadForGood'>
  readonly definitions: () => VmStore
  readonly stopped: AbortSignal
}

/** Keeps the secrets of VMs sealed, from the time when all nodes that run them can open them. */
export class UserData {
  readonly #deps: UserDataDeps
  #sealAt: MonotonicMs = -Infinity

  constructor(deps: UserDataDeps) {
    this.#deps = deps
  }

  /** Returns the definition to store. An older release would take a sealed one for deleted. */
  sealed(vm: OpenedVm): VmDefinition {
    return vm.tpmKey !== undefined || this.#maySeal(vm) ? sealUserData(this.#deps, vm) : vm
  }

  /**
   * Returns the definition with its secrets in clear. A light node that is no host gets none.
   * @throws {NotReadyError} this full node has not got the key yet
   */
  opened(vm: VmDefinition): OpenedVm {
    const deps = this.#deps
    return isFullNode(deps) || USER_DATA.isHeld(deps, vm) ? openUserData(deps, vm) : vm
  }

  /** Like {@link opened}, for a host. A new one gets the key shortly after it is listed. */
  async openedForHost(vm: VmDefinition): Promise<OpenedVm> {
    if (vm.userData === undefined) return vm
    const deps = this.#deps
    const withKey = (now?: VmDefinition): VmDefinition | undefined =>
      now?.id === vm.id && USER_DATA.isHeld(deps, now) ? now : undefined
    const limit = { clock: deps.clock, ms: KEY_WAIT_MS, signal: deps.stopped }
    const { userData } = await withTimeout(limit, (signal) =>
      deps.definitions().until(vm.name, withKey, signal),
    ).catch(() => vm) // Opening it says what is missing.
    return openUserData(deps, { ...vm, userData })
  }

  /** Seals the user data of the next VM that an older release has created or has had to run. */
  reconcile(all: readonly VmDefinition[]): void {
    const { clock, definitions, logger, stopped: signal } = this.#deps
    if (clock.now() < this.#sealAt) return
    const vm = all.find((one) => this.#maySeal(one))
    if (vm === undefined || !isFullNode(this.#deps)) return
    this.#sealAt = Infinity
    const seal = (now: VmDefinition): VmDefinition | undefined =>
      this.#maySeal(now) ? sealUserData(this.#deps, now) : undefined
    definitions()
      .change(vm.name, seal, { signal })
      .then(
        () => (this.#sealAt = -Infinity),
        (error: unknown) => {
          this.#sealAt = clock.now() + RETRY_MS
          logger.log('debug', 'user data not sealed', { vm: vm.name, error: String(error) })
        },
      )
  }

  #maySeal(vm: VmDefinition): boolean {
    return vm.cloudInit !== undefined && this.#deps.formats.isReadForGood(vm, SEALED)
  }
}
