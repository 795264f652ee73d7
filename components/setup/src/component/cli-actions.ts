/** Implements `mycelium install`. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import {
  KUBERNETES_DROP_IN_PATH,
  NotReadyError,
  type Paths,
  resolvePaths,
  socketIn,
  systemPaths,
  UsageError,
} from '@mycelium/component'
import {
  type CommandContext,
  hasMember,
  localNodeOf,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { isTemporaryPath, isUnitOf, KUBERNETES_DROP_IN, optionsIn } from '../core/systemd-unit.ts'
import {
  dropInOf,
  readUnit,
  reloadUnit,
  UNIT_PATH,
  unitOf,
  writeCompanionFiles,
  writeUnitFile,
} from '../systemd.ts'

interface InstallOptions extends NodeOptions {
  readonly systemd?: true
  readonly print?: true
  readonly writable?: string
  readonly kubernetes?: boolean
}

export async function install(options: InstallOptions, context: CommandContext): Promise<void> {
  if (options.systemd !== true)
    throw new UsageError('install needs --systemd: only systemd is supported')
  if (options.writable !== undefined && options.kubernetes !== undefined)
    throw new UsageError('give either --writable or --kubernetes')
  if (options.kubernetes !== undefined) return await setSandbox(options, context)
  if (options.writable !== undefined) return await allow(options.writable, options, context)
  const paths = await pathsOfService(options)
  const node = await localNodeOf(context)
  const unit = await unitOf(node, paths)
  for (const warning of await warningsFor(paths, node.serviceCommand())) context.note(warning)
  if (options.print === true) return printFile(unit, context)
  const { args } = optionsIn((await readUnit()) ?? '')
  await write(UNIT_PATH, unit)
  await writeCompanionFiles(paths)
  if (args.length > 0) context.note(`The unit no longer has the options ${args.join(' ')}`)
  const next = 'systemctl daemon-reload && systemctl enable --now mycelium'
  context.result('mycelium.install/1', { unit: UNIT_PATH, next }, () => [
    `Wrote ${UNIT_PATH}. To start it: ${next}`,
  ])
}

/** Adds a drop-in to the unit, so that the permission outlasts a new installation of the unit. */
async function allow(
  given: string,
  { print }: InstallOptions,
  context: CommandContext,
): Promise<void> {
  const directory = resolve(given)
  if (given === '' || directory === '/')
    throw new UsageError('--writable must name a directory below /')
  const { path, text } = await dropInOf(directory)
  if (print === true) return printFile(text, context)
  await write(path, text)
  await reloadUnit()
  const next = 'mycelium status --wait'
  context.result('mycelium.install/1', { unit: path, next }, () => [
    `Wrote ${path}: the service may write to ${directory}.`,
    context.typed(`If it was running, it restarts now. To wait for it: ${next}`),
  ])
}

/** Adds or removes the drop-in for Kubernetes. It leaves the unit of another node alone. */
async function setSandbox(options: InstallOptions, context: CommandContext): Promise<void> {
  const [path, text] = [KUBERNETES_DROP_IN_PATH, KUBERNETES_DROP_IN]
  const isLifted = options.kubernetes === true
  if (options.print === true) {
    if (!isLifted) throw new UsageError('--no-kubernetes has nothing to print')
    return printFile(text, context)
  }
  const { dataFolder } = await pathsOfService(options)
  const isOwn = isUnitOf((await readUnit()) ?? '', dataFolder)
  if (isLifted && !isOwn) {
    const fix = 'run mycelium up --systemd, or lift the sandbox of your own unit'
    throw new NotReadyError(`${UNIT_PATH} does not run the node of ${dataFolder}`, { fix })
  }
  const isChanged = isLifted || (isOwn && existsSync(path))
  if (isChanged) {
    await (isLifted ? write(path, text) : rm(path))
    await reloadUnit()
  }
  const next = 'mycelium status --wait'
  const done = isLifted ? `Wrote ${path}: the service has no sandbox.` : `Removed ${path}.`
  context.result('mycelium.install/1', { unit: path, next, isChanged }, () =>
    isChanged
      ? [done, context.typed(`If it was running, it restarts now. To wait for it: ${next}`)]
      : ['This node has no drop-in for Kubernetes.'],
  )
}

function printFile(text: string, context: CommandContext): void {
  for (const line of text.trimEnd().split('\n')) context.print(line)
}

/** Replaces a unit file. Rejects with `ERR_NODE_NOT_READY` if this user may not. */
async function write(path: string, text: string): Promise<void> {
  try {
    await writeUnitFile(path, text)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    if (code !== 'EACCES' && code !== 'EROFS') throw cause
    throw new NotReadyError(message, { cause, fix: `add: --print | sudo tee ${path}` })
  }
}

/**
 * Returns the paths of the node that these options select, or root's paths if it is not a member.
 */
async function pathsOfService(options: NodeOptions): Promise<Paths> {
  const paths = pathsOf(options)
  if (await hasMember(paths.dataFolder)) return paths
  return resolvePaths({ ...options, isRoot: true, environment: process.env })
}

/** Returns warnings about problems that would only appear once the unit is started. */
async function warningsFor(
  { dataFolder, socket }: Paths,
  program: readonly string[],
): Promise<readonly string[]> {
  const warnings = [...program, dataFolder]
    .filter(isTemporaryPath)
    .map((path) => `${path} is in a temporary place: the unit cannot start once it is removed`)
  if (!(await hasMember(dataFolder))) {
    warnings.push(
      `${dataFolder} has no member yet: run init or join before starting the unit, ` +
        'or select another node, such as that of another user, with --data-dir',
    )
  }
  if (socket !== systemPaths().socket && socket !== socketIn(dataFolder)) {
    warnings.push(`to reach this unit, commands need --data-dir ${dataFolder}`)
  }
  return warnings
}
