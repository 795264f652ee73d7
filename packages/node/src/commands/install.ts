import { mkdir, realpath, rename, stat, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  EXIT_OK,
  NotReadyError,
  type Paths,
  resolvePaths,
  socketIn,
  systemPaths,
  UsageError,
} from '@mycelium/component'
import {
  type AddCommand,
  addPlaceOptions,
  type CommandContext,
  hasMember,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { isTemporaryPath, renderUnit, type UnitInit } from '../core/systemd-unit.ts'
import { configOf } from '../read-config.ts'

const UNIT_PATH = '/etc/systemd/system/mycelium.service'
const PROGRAM = [process.execPath, fileURLToPath(new URL('bin.js', import.meta.url))]

interface InstallOptions extends NodeOptions {
  readonly systemd?: true
  readonly print?: true
}

/** Adds `mycelium install --systemd`. */
export const addInstall: AddCommand = (program, act) => {
  addPlaceOptions(
    program
      .command('install')
      .description('Install the node as a service that starts at boot')
      .option('--systemd', 'install a systemd unit')
      .option('--print', 'print the unit instead of writing it'),
  ).action(act(install))
}

async function install(options: InstallOptions, context: CommandContext): Promise<number> {
  if (options.systemd !== true)
    throw new UsageError('install needs --systemd: only systemd is supported')
  const paths = await pathsOfService(options)
  const unit = renderUnit(await describeUnit(paths))
  for (const warning of await warningsFor(paths)) context.note(warning)
  if (options.print === true) {
    context.print(unit.trimEnd())
    return EXIT_OK
  }
  await write(UNIT_PATH, unit)
  const next = 'systemctl daemon-reload && systemctl enable --now mycelium'
  context.result('mycelium.install/1', { unit: UNIT_PATH, next }, () => [
    `Wrote ${UNIT_PATH}. To start it: ${next}`,
  ])
  return EXIT_OK
}

/**
 * Returns the paths of the node that these options select, or root's paths if it is not a member.
 */
async function pathsOfService(options: NodeOptions): Promise<Paths> {
  const paths = pathsOf(options)
  if (await hasMember(paths.dataFolder)) return paths
  return resolvePaths({ ...options, isRoot: true, environment: process.env })
}

/**
 * Describes a unit that runs this program. Paths are explicit, because a unit has neither the
 * environment nor the home directory of the user who installs it.
 */
async function describeUnit(paths: Paths): Promise<UnitInit> {
  const { dataFolder, configFolder, socket } = paths
  const system = systemPaths()
  const command = [
    ...PROGRAM,
    'up',
    ...(socket === system.socket ? [] : ['--data-dir', dataFolder]),
    ...(configFolder === system.configFolder ? [] : ['--config-dir', configFolder]),
  ]
  const named = [...PROGRAM, dataFolder, configFolder, ...(await configuredPaths(paths))]
  const real = await Promise.all(named.map((path) => realpath(path).catch(() => path)))
  const { uid } = await stat(dataFolder).catch(() => ({ uid: 0 }))
  return { command, dataFolder, needs: [...named, ...real], uid }
}

/**
 * Returns the paths named in the configuration. If that cannot be read there are none, and the
 * daemon reports the error when it starts.
 */
async function configuredPaths(paths: Paths): Promise<readonly string[]> {
  const effective = await configOf(paths).catch(() => undefined)
  if (effective === undefined) return []
  return effective.composition.settings.flatMap((one) => one.pathsIn?.(effective.config) ?? [])
}

/** Returns warnings about problems that would only appear once the unit is started. */
async function warningsFor({ dataFolder, socket }: Paths): Promise<readonly string[]> {
  const warnings = [...PROGRAM, dataFolder]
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

async function write(path: string, text: string): Promise<void> {
  try {
    await mkdir(dirname(path), { recursive: true })
    await writeFile(`${path}.new`, text, { mode: 0o644 })
    await rename(`${path}.new`, path)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    if (code !== 'EACCES' && code !== 'EROFS') throw cause
    throw new NotReadyError(message, { cause, fix: `add: --print | sudo tee ${path}` })
  }
}
