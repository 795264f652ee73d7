/**
 * The controller of `EndophyteVM`, which creates a VM through the network's VM manager, not a pod.
 */
import { codeOf, type NodeContext, type OptionsOf, type ResultOf } from '@mycelium/component'
import { messageOf, toDo } from '@mycelium/interface/errors'
import type { VM_COMMANDS } from '@mycelium/vms'
import { type CallVms, planDeployment, replaceVm, reviewManifest } from '@mycelium/vms/cli'
import { GROUP } from '../constants.ts'
import type { WithConditions, Verdict } from '../core/conditions.ts'
import { keyOf, pathOf } from '../core/objects.ts'
import { type OperatorDeps, Reconciler, writeCondition } from '../operator/reconciler.ts'

/** Keeps the object until its VM is gone. */
const FINALIZER = `${GROUP}/vm`
/** The annotation that lets a changed object change its VM, which may reboot it. */
const REPLACE = `${GROUP}/replace`
const ISOLATION = `${GROUP}/isolation-level`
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
    const { annotations = {} } = this.#object.metadata
    const metadata = { name, annotations: { [ISOLATION]: annotations[ISOLATION] } }
    const { vm: asked, warnings } = planDeployment({ apiVersion, kind, metadata, spec })
    if (found && found.belongsTo !== this.#belongsTo) {
      return { reason: 'Refused', message: `there is another VM with the name ${name}` }
    }
    const call: CallVms = (command, input) => this.#call(command, input)
    const review = await reviewManifest(call, asked, found)
    const { plan, changes, differences } = review
    const verdict = (reason: string, ...lines: readonly string[]): Verdict => {
      return { reason, message: [...lines, ...warnings, ...review.warnings].join('; ') }
    }
    if (!found && plan.lacks.length > 0) return verdict('Unschedulable', ...plan.lacks)
    // This also restores a finalizer that `kubectl replace` has removed.
    await this.#setFinalizer(true)
    const input = { ...asked, fits: true, belongsTo: this.#belongsTo }
    const vm = found ?? (await this.#call('vm.create', input)).vm
    if (changes.length > 0 && annotations[REPLACE] === 'true') {
      await replaceVm(call, vm, review)
      return verdict('Progressing', `the VM ${name} was changed`)
    }
    const kept = differences ? [toDo(`${name} has ${differences}`, `annotate ${REPLACE}=true`)] : []
    if (changes.some(({ isConflict }) => isConflict)) return verdict('Refused', ...kept)
    const where = vm.address === undefined ? '' : ` at ${vm.address}`
    const reason = vm.state === 'running' ? 'Available' : 'Progressing'
    return verdict(reason, `the VM ${name} is ${vm.state}${where}`, ...kept)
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
