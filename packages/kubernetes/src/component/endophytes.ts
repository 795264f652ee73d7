/**
 * The controller of `EndophyteVM`, which creates a VM through the network's VM manager, not a pod.
 */
import { codeOf, type NodeContext, type OptionsOf, type ResultOf } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import type { VM_COMMANDS } from '@mycelium/vms'
import { differencesOf, planDeployment } from '@mycelium/vms/cli'
import { GROUP } from '../constants.ts'
import type { WithConditions, Verdict } from '../core/conditions.ts'
import { keyOf, pathOf } from '../core/objects.ts'
import { type OperatorDeps, Reconciler, writeCondition } from '../operator/reconciler.ts'

/** Keeps the object until its VM is gone. */
const FINALIZER = `${GROUP}/vm`
/** The polling interval, since Kubernetes has no events for VMs, images or free memory. */
const AGAIN_MS = 10_000
/** Errors that a user can fix, and that are therefore reported in the object's status. */
const REFUSALS = ['ERR_NODE_USAGE', 'ERR_NODE_NOT_READY', 'ERR_NODE_CONFLICT']

type Commands = typeof VM_COMMANDS
type Vm = ResultOf<Commands['vm.show']>['vm']

export interface EndophyteDeps extends OperatorDeps, Pick<NodeContext, 'call'> {}

/** Reconciles all `EndophyteVM` objects until `signal` aborts. Never rejects. */
export async function reconcileEndophytes(deps: EndophyteDeps, signal: AbortSignal): Promise<void> {
  const reconciler = new Reconciler(deps, signal)
  const path = `/apis/${GROUP}/v1/endophytevms`
  const { items } = reconciler.follow<WithConditions>(path, ({ metadata }) => keyOf(metadata))
  await reconciler.run(async (key) => {
    const object = items.get(key)
    return object && (await new Endophyte(deps, object, signal).reconcile())
  })
}

class Endophyte {
  readonly #deps: EndophyteDeps
  readonly #signal: AbortSignal
  readonly #name: string
  readonly #belongsTo: string
  #object: WithConditions

  constructor(deps: EndophyteDeps, object: WithConditions, signal: AbortSignal) {
    const { name, namespace, uid } = object.metadata
    this.#deps = deps
    this.#signal = signal
    this.#object = object
    this.#name = namespace === 'default' ? name : `${namespace}-${name}`
    this.#belongsTo = `EndophyteVM ${uid}`
  }

  async reconcile(): Promise<number | undefined> {
    const { vms } = await this.#call('vm.list', {})
    const vm = vms.find(({ name }) => name === this.#name)
    if (this.#object.metadata.deletionTimestamp) {
      if (vm?.belongsTo === this.#belongsTo) {
        await this.#call('vm.stop', { name: vm.name })
        await this.#call('vm.delete', { name: vm.name })
      }
      await this.#setFinalizer(false)
      return undefined
    }
    const verdict = await this.#ensureVm(vm).catch((error: unknown): Verdict => {
      if (!REFUSALS.includes(codeOf(error))) throw error
      return { reason: 'Refused', message: messageOf(error) }
    })
    await writeCondition(this.#deps.client, this.#object, verdict, this.#signal)
    return AGAIN_MS
  }

  async #ensureVm(found: Vm | undefined): Promise<Verdict> {
    const { apiVersion, kind, spec } = this.#object
    const name = this.#name
    const { vm: wanted, warnings } = planDeployment({ apiVersion, kind, metadata: { name }, spec })
    const verdict = (reason: string, ...lines: readonly string[]): Verdict => {
      return { reason, message: [...lines, ...warnings].join('; ') }
    }
    if (found && found.belongsTo !== this.#belongsTo) {
      return verdict('Refused', `there is another VM with the name ${name}`)
    }
    if (!found) {
      const { lacks } = await this.#call('vm.plan', wanted)
      if (lacks.length > 0) return verdict('Unschedulable', ...lacks)
    }
    // This also restores a finalizer that `kubectl replace` has removed.
    await this.#setFinalizer(true)
    const vm =
      found ?? (await this.#call('vm.create', { ...wanted, belongsTo: this.#belongsTo })).vm
    const changes = differencesOf(vm, wanted).join(', ')
    if (changes !== '')
      return verdict('Refused', `an existing VM cannot be changed: ${name} has ${changes}`)
    const where = vm.address === undefined ? '' : ` at ${vm.address}`
    const reason = vm.state === 'running' ? 'Available' : 'Progressing'
    return verdict(reason, `the VM ${name} is ${vm.state}${where}`)
  }

  async #setFinalizer(isWanted: boolean): Promise<void> {
    const { finalizers: before = [], resourceVersion } = this.#object.metadata
    if (before.includes(FINALIZER) === isWanted) return
    const finalizers = isWanted ? [...before, FINALIZER] : before.filter((one) => one !== FINALIZER)
    this.#object = await this.#deps.client.patch<WithConditions>(
      pathOf(this.#object),
      { metadata: { resourceVersion, finalizers } },
      { signal: this.#signal },
    )
  }

  #call<Name extends keyof Commands>(name: Name, input: OptionsOf<Commands[Name]>) {
    // SAFETY: a command's result follows its specification.
    const answer = this.#deps.call(name, input, { signal: this.#signal })
    return answer as Promise<ResultOf<Commands[Name]>>
  }
}
