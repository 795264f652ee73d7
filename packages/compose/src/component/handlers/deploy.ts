/**
 * Deploys a project. Each step checks the current state, so a new deploy completes an interrupted
 * one.
 */
import { codeOf, NotReadyError } from '@mycelium/component'
import { describeRules } from '@mycelium/component/core'
import { isConverted, isGrown } from '../../core/disk-changes.ts'
import { rollsBackOnFailure } from '../../core/failure-action.ts'
import { wantedImages } from '../../core/guest-model.ts'
import type { OpenContent } from '../../core/project-source.ts'
import type { ProjectEngine } from '../../engine/project-engine.ts'
import { type Call, SHARED_STATE } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { describeSettled } from '../describe.ts'
import { isUnreachable, withEngineRetries } from '../engine-access.ts'
import { explainingFailure, findGuest, newVmOf } from '../guest.ts'
import { closeSite, publishSite } from '../https/sites.ts'
import { LOCAL_HOST, sourceOf, type Survey, survey } from './plan.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import { shapeOf } from '../similar-projects.ts'
import { moveBridge } from './move-bridge.ts'
import type { SharesSurvey } from './plan-shares.ts'
import { beginChange, endOfChange, undoingFailure } from '../snapshots/change.ts'
import type { ProjectRecord } from '../store.ts'

export async function deploy(
  context: Context,
  input: Input<'project.deploy'>,
  call: Call,
  open: OpenContent,
): Promise<Result<'project.deploy'>> {
  const { records } = context
  const { signal } = call
  const found = await survey(context, input, call)
  if (found.lacks.length > 0) throw new NotReadyError(found.lacks.join('; '))
  let record = await records.create(found.record, call)
  const { mounts, servers, spareServers, lacksRoute } = found.shares
  record = await records.change(record, (now) => sharesOf(input, now.shares), call)
  await closeSite(context, { ...found, record }, input.source.https, call)
  await prepareGuest(context, { ...found, record }, input.wishes, call)
  if (await wouldChange(context, found.networks.input, found, call))
    await beginChange(context, found.record, 'deploy', call)
  const joined = await new ProjectNetworks(context, record).join(input, call)
  // Ports are published after the services change, unless these need an address or a route first.
  const early = { ...found, outgoing: [...servers, ...spareServers] }
  if (found.host !== undefined && lacksRoute) await publish(context, record, early, call)
  const host = found.host ?? (await publish(context, record, early, call))
  const source = {
    ...sourceOf(joined.input, host, await context.call('house.list', {}, call)),
    mounts,
  }
  const bridge = await moveBridge(context, record, source, call)
  const apply = () =>
    withEngineRetries(context, record, call, async (engine, { onProgress }) => {
      record = await records.change(record, () => ({ stage: 'deploying' }), call)
      call.waitFor(`the engine of ${record.name} to apply the project`)
      return await engine.apply(source, { open, onProgress, signal })
    }).catch(explainingFailure(context, record, call))
  const { changes, conflicts } = rollsBackOnFailure(source.model)
    ? await undoingFailure(context, record, call, apply)
    : await apply()
  if ((found.host !== undefined && !found.isPublished) || spareServers.length > 0)
    await publish(context, record, { ...found, outgoing: servers }, call)
  const https = input.source.https && { ...input.source.https, project: record.name }
  await publishSite(context, record.name, https, call)
  await joined.finish()
  const ended = await endOfChange(context, record, call)
  call.waitFor(SHARED_STATE)
  const { lacksAddress } = found
  const shape = shapeOf(input.source)
  const deployed = { stage: 'deployed', lacksAddress, shape, https, ...sharesOf(input) } as const
  // A site on the shared address may have published no port.
  const shared = https && { isShared: found.settings.isShared }
  record = await records.change(record, () => ({ ...ended, ...deployed, ...shared }), call)
  call.waitFor(`the certificates of ${record.name}`)
  if (https) await context.sites.untilChecked(record.name, signal)
  const project = await describeSettled(context, record, call)
  return {
    project: { ...project, notes: [...conflicts, ...bridge.conflicts, ...project.notes] },
    changes: [...found.changes, ...bridge.changes, ...changes],
  }
}

/** Returns false if the project is new, or if its ports and its engine would stay as they are. */
async function wouldChange(
  context: Context,
  input: Input<'project.deploy'>,
  { record, vm, host = '', lan, isPublished }: Survey,
  call: Call,
): Promise<boolean> {
  if (vm === undefined || record.stage === 'new') return false
  if (!isPublished) return true
  const source = sourceOf(input, host, lan)
  const ask = async (engine: ProjectEngine): Promise<boolean> =>
    (await engine.preview(source, call)).changes.length > 0 ||
    // A preview does not pull.
    (wantedImages(source).some(({ policy }) => policy === 'always') &&
      (await engine.wouldUpdate({ ...call, policy: 'always' })))
  return await withEngineRetries(context, record, call, (engine) =>
    ask(engine).catch((error: unknown) => {
      if (isUnreachable(error)) throw error
      // The deploy itself reports what is wrong.
      return true
    }),
  )
}

/**
 * Returns the fields of the record that name the project's shares.
 * @param stillUsed - the shares of services that have not been replaced yet
 */
function sharesOf(
  { source: { shares = [], sharePaths } }: Input<'project.deploy'>,
  stillUsed: readonly string[] = [],
): Pick<ProjectRecord, 'shares' | 'sharePaths'> {
  const names = [...new Set([...stillUsed, ...shares.map(({ name }) => name)])]
  return { shares: names.length > 0 ? names : undefined, sharePaths }
}

async function prepareGuest(
  context: Context,
  { record, vm, settings }: Survey,
  { rules = {} }: Input<'project.deploy'>['wishes'],
  call: Call,
): Promise<void> {
  const { name } = record
  if (vm === undefined) {
    call.onProgress(`creating the guest of ${name}; the first on a machine takes a few minutes`)
    call.waitFor(`the system and the disk of ${name} to be ready`)
    const made = await context
      .call('vm.create', newVmOf(record, settings), call)
      .catch(async (error: unknown) => {
        // Another deploy has used up the quota since the plan, so the name is given back.
        const isRefused = record.namespace !== undefined && codeOf(error) === 'ERR_NODE_CONFLICT'
        if (isRefused && !(await findGuest(context, record, call)))
          await context.records.delete(record, call)
        throw error
      })
    const { systemAgeDays: days = 0 } = made.vm
    // The cached system is renewed after a week, unless Debian's servers are out of reach.
    if (days > 7)
      call.onProgress(`no newer system could be downloaded: this one is ${days} days old`)
    return
  }
  const { memoryMebibytes, cpus, diskMebibytes, survive } = settings
  const standbyCount = settings.backups ?? vm.backups
  call.waitFor(`the hosts of ${name} to change or start its guest`)
  if (describeRules(settings.rules) !== describeRules(vm.rules)) {
    await context.call('vm.rules', { name, rules }, call)
  }
  // A standby that is given up must not block the change.
  if (standbyCount < vm.backups)
    await context.call('vm.protect', { name, backups: standbyCount }, call)
  const change = { name, memoryMebibytes, cpus, diskMebibytes, survive, connect: vm.isIsolated }
  if (isConverted(vm, settings) || vm.convertsTo) {
    call.onProgress(`stopping the guest of ${name}, to boot it with --survive ${survive}`)
    call.waitFor(`the hosts of ${name} to copy its data`)
    await context.call('vm.change', change, call)
  } else if (memoryMebibytes !== vm.memoryMebibytes || cpus !== vm.cpus || isGrown(vm, settings)) {
    call.onProgress(`restarting the guest of ${name} in its new size`)
    await context.call('vm.change', change, call)
  } else if (vm.isIsolated) {
    call.onProgress(`restarting the guest of ${name} with a route out`)
    await context.call('vm.change', { name, connect: true }, call)
  }
  if (standbyCount > vm.backups)
    await context.call('vm.protect', { name, backups: standbyCount }, call)
  if (vm.state === 'stopped') await context.call('vm.start', { name }, call)
}

/** Publishes the project's ports, and returns the host name or address that clients use. */
async function publish(
  context: Context,
  record: ProjectRecord,
  { ports, outgoing, settings: { isShared } }: Survey & { outgoing: SharesSurvey['servers'] },
  call: Call,
): Promise<string> {
  const { name: vm } = record
  call.waitFor(`the gateways to publish the ports of ${vm}`)
  const published =
    ports.length + outgoing.length > 0
      ? await context.call('house.publish', { vm, ports, isShared, outgoing }, call)
      : undefined
  if (published === undefined) await context.call('house.unpublish', { vm }, call)
  await context.records.change(record, () => ({ isShared }), call)
  return published?.host ?? LOCAL_HOST
}
