/** Keeps a project's membership of private networks in step with what its guest runs. */
import { NotReadyError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import { NetworkStore } from '@mycelium/names'
import {
  type Attachment,
  attachmentsOf,
  duringDeploy,
  planJoin,
  type PrivateNetwork,
  type Project,
  stillFree,
  withAttachments,
} from '@mycelium/names/core'
import { attachmentLines, checkPools, joinRequestsOf, withPrivateNetworks } from './model.ts'
import type { ComposeModel } from '../../core/model/project-source.ts'
import type { Input } from '../commands.ts'
import type { Context } from '../context.ts'
import { ownerOf } from '../guest/vm.ts'
import type { ProjectRecord } from '../store.ts'

type Deployment = Input<'project.deploy'>

export interface NetworksSurvey {
  /** The deployment with the addresses that it would get. */
  readonly input: Deployment
  readonly lacks: readonly Advised[]
  readonly changes: readonly string[]
  readonly warnings: readonly string[]
}

/** The private networks of one project. */
export class ProjectNetworks {
  readonly #context: Context
  readonly #record: ProjectRecord
  readonly #store: NetworkStore
  readonly #project: Project
  readonly #namespace: string

  constructor(context: Context, record: ProjectRecord) {
    this.#context = context
    this.#record = record
    this.#store = new NetworkStore(context)
    this.#project = { project: record.name, owner: ownerOf(record) }
    this.#namespace = record.namespace ?? DEFAULT_NAMESPACE
  }

  /** Returns the project's attachments, or undefined if it has none. */
  async read(options: AbortOptions): Promise<Attachment[] | undefined> {
    const all = attachmentsOf(await this.#store.read(this.#namespace, options), this.#record.name)
    return all.length > 0 ? all : undefined
  }

  async survey(input: Deployment, options: AbortOptions): Promise<NetworksSurvey> {
    const networks = await this.#store.read(this.#namespace, options)
    const { attachments, advisedRefusals = [] } = this.#plan(networks, input)
    const { lacks, warnings } = checkPools(input.source.model, attachments)
    const changes = attachmentLines(attachmentsOf(networks, input.name), attachments)
    const all = [...advisedRefusals, ...lacks]
    return { input: withAddresses(input, attachments), lacks: all, changes, warnings }
  }

  /**
   * Takes the addresses of a deploy, and returns the deployment with them. The project keeps its
   * earlier ones until `returnTo`, because its services go on running if the deploy fails.
   */
  async join(
    input: Deployment,
    options: AbortOptions,
  ): Promise<{ readonly input: Deployment; readonly attachments: Attachment[] }> {
    let planned: readonly Attachment[] = []
    await this.#change((networks) => {
      const { attachments, refusals } = this.#plan(networks, input)
      if (refusals.length > 0) throw new NotReadyError(refusals.join('; '))
      planned = attachments
      return duringDeploy(attachmentsOf(networks, input.name), planned)
    }, options)
    return { input: withAddresses(input, planned), attachments: [...planned] }
  }

  /**
   * Gives the project the addresses that its disk expects. It stays out of a network in which
   * another project has taken them or its names, and its record says so.
   */
  async returnTo(wanted: readonly Attachment[] | undefined, options: AbortOptions): Promise<void> {
    const now = await this.#change((all) => stillFree(all, this.#project, wanted ?? []), options)
    const lost = wanted?.filter(({ name }) => !now.some((one) => one.name === name)) ?? []
    const lostNetworks = lost.length > 0 ? lost.map(({ name }) => name) : undefined
    await this.#context.records.change(this.#record, () => ({ lostNetworks }), options)
  }

  async leave(options: AbortOptions): Promise<void> {
    await this.#change(() => [], options)
  }

  #plan(networks: readonly PrivateNetwork[], { source }: Deployment) {
    return planJoin(networks, this.#project, joinRequestsOf(source.model))
  }

  async #change(
    choose: (networks: readonly PrivateNetwork[]) => readonly Attachment[],
    options: AbortOptions,
  ): Promise<Attachment[]> {
    const change = (now: readonly PrivateNetwork[]) =>
      withAttachments(now, this.#project, choose(now))
    const networks = await this.#store.change(this.#namespace, change, options)
    return attachmentsOf(networks, this.#record.name)
  }
}

function withAddresses(input: Deployment, attachments: readonly Attachment[]): Deployment {
  const model: ComposeModel = withPrivateNetworks(input.source.model, attachments)
  return { ...input, source: { ...input.source, model } }
}
