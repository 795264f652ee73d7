/** The snapshots of projects, as other components get them. */
import type { AbortOptions } from '@mycelium/interface'
import { within } from '@mycelium/interface/system'
import type { NewSnapshot, Snapshots, SnapshotView } from '@mycelium/storage/component'
import type { DiskContent } from '@mycelium/vms'
import type { ActorOptions } from '@mycelium/component'
import { type Call, localCall } from '../call.ts'
import { finishPublishing } from '../deploy/resume.ts'
import type { ProjectView } from '../commands.ts'
import type { Context } from '../context.ts'
import { withEngine, withReadyEngine } from '../guest/engine-access.ts'
import { isGuestOf } from '../guest/vm.ts'
import { remove } from '../deploy/remove.ts'
import { checkFullNode } from '../project-ca.ts'
import { withProjectLock } from '../project-lock.ts'
import type { ProjectRecord } from '../store.ts'
import { describeBooted } from '../status/describe.ts'
import { createFrom, type ProjectTemplate } from '../deploy/restore.ts'
import { readDeployment } from '../deploy/deployment.ts'
import { revert, rollBack } from '../deploy/rollback.ts'
import { takeSnapshot } from '../deploy/snapshot.ts'

/** How long an engine has to say which versions it keeps. */
const ASK_MS_MAX = 30_000

export interface ProjectWorkOptions extends AbortOptions {
  readonly onProgress?: (line: string) => void
}

/** A snapshot of a project has its Compose file, images and data. It works on full nodes. */
export interface ProjectDisks extends Snapshots {
  take(name: string, snapshot: NewSnapshot, options: ProjectWorkOptions): Promise<SnapshotView>
  /** It also publishes the ports that the project had then. */
  rollBack(name: string, snapshot: string, options: ProjectWorkOptions): Promise<SnapshotView>
  /** Returns all except the data to before the last deploy or update, and describes the changes. */
  revert(name: string, options: ProjectWorkOptions): Promise<string[]>
  /** Describes what {@link revert} would do. */
  previewRevert(name: string, options: ProjectWorkOptions): Promise<string[]>
  /** Says to which version {@link revert} would return, if there is one. */
  revertsTo(name: string, options: ProjectWorkOptions): Promise<'older' | 'newer' | undefined>
  /** Describes all projects that have data. */
  templates(options: AbortOptions): Promise<ProjectTemplate[]>
  /**
   * Creates a project. Unless it is an isolated copy, its ports and names are published soon
   * afterwards. What a killed attempt has left is replaced.
   */
  createFrom(
    template: ProjectTemplate,
    content: DiskContent,
    options: ProjectWorkOptions,
  ): Promise<void>
  /** Waits for a project's engine, and for its services to start, and describes it. */
  settle(name: string, options: ProjectWorkOptions): Promise<ProjectView>
  /** Removes a project with its data, if it exists. */
  erase(name: string, options: ProjectWorkOptions): Promise<void>
}

/** What a component gets with `PROJECTS_SERVICE`. */
export interface ProjectsOfNode {
  readonly projectDisks: ProjectDisks
}

type Work<Result> = (record: ProjectRecord, call: Call) => Promise<Result>

export function createProjectDisks(context: Context, stopped: AbortSignal): ProjectDisks {
  const { vmDisks, records, clock } = context
  const calling = async <Result>(
    { signal = stopped, onProgress, actor }: ProjectWorkOptions & ActorOptions,
    work: (call: Call) => Promise<Result>,
  ): Promise<Result> => {
    checkFullNode(context)
    using call = localCall(AbortSignal.any([signal, stopped]), clock, onProgress)
    return await work({ ...call, actor })
  }
  const reading = <Result>(name: string, options: ProjectWorkOptions, work: Work<Result>) =>
    calling(options, async (call) => await work(await records.get(name, call), call))
  const locked = <Result>(
    name: string,
    options: ProjectWorkOptions,
    work: (call: Call) => Promise<Result>,
    ifHeld: 'wait' | 'interrupt' = 'interrupt',
  ) => calling(options, (call) => withProjectLock(context, name, call, work, ifHeld))
  return {
    list: (...given) => vmDisks.list(...given),
    remove: (...given) => vmDisks.remove(...given),
    open: (...given) => vmDisks.open(...given),
    // The lock keeps a snapshot out of the middle of a deploy.
    take: (name, wish, options) =>
      locked(
        name,
        options,
        async (call) => await takeSnapshot(context, await records.get(name, call), wish, call),
        'wait',
      ),
    rollBack: (name, snapshot, options) =>
      locked(name, options, (call) => rollBack(context, name, snapshot, call)),
    revert: (name, options) =>
      locked(name, options, async (call) => {
        await finishPublishing(context, name, call)
        return await revert(context, name, call)
      }),
    previewRevert: (name, options) =>
      reading(name, options, (record, call) =>
        withReadyEngine(
          context,
          record,
          call,
          async (engine) => (await engine.previewRevert(call)).changes,
        ),
      ),
    revertsTo: (name, options) =>
      reading(name, options, async (record, call) => {
        const ask = (signal: AbortSignal) =>
          withEngine(context, record, (engine) => engine.fingerprint({ signal }))
        // A project whose engine is broken can only be rolled back with its data.
        return (await within(ASK_MS_MAX, call.signal, ask).catch(() => undefined))?.revertsTo
      }),
    templates: (options) => templatesOf(context, options),
    createFrom: (template, content, options) =>
      locked(template.vm.settings.name, options, (call) =>
        createFrom(context, template, content, call),
      ),
    settle: (name, options) =>
      reading(name, options, (record, call) => describeBooted(context, record, call)),
    erase: (name, options) =>
      locked(name, options, async (call) => {
        if (await records.find(name, call)) await remove(context, { name, volumes: true }, call)
      }),
  }
}

async function templatesOf(context: Context, options: AbortOptions): Promise<ProjectTemplate[]> {
  const guests = await context.vmDisks.templates(options)
  const templates: ProjectTemplate[] = []
  for (const record of await context.records.list(options)) {
    const vm = guests.find(({ settings }) => isGuestOf(record, settings))
    if (vm === undefined || record.stage === 'new' || record.stage === 'removing') continue
    templates.push({ vm, deployment: await readDeployment(context, record, options) })
  }
  return templates
}
