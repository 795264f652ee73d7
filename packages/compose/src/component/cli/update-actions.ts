/** Implements `update --check` and `update --schedule`. */
import { EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import { parseTimeWindow } from '@mycelium/component/core'
import type { Part, UpdateWindow } from '../../core/updates/schedule.ts'
import { newerSystemText } from '../../core/updates/security.ts'
import { callProject, type ProjectCallInit } from '../client.ts'

export interface UpdateOptions {
  readonly only?: Part | undefined
  readonly check?: true
  readonly schedule?: string
  readonly day?: UpdateWindow['day']
  readonly timeZone?: string
  readonly all?: true
}

/** @throws {UsageError} if the options of `update` do not fit together */
export function checkUpdateOptions(name: string | undefined, options: UpdateOptions): void {
  const { schedule, day, timeZone, all } = options
  const isWindow = schedule !== undefined && schedule !== 'off' && schedule !== 'network'
  const refusals: readonly (readonly [unknown, string])[] = [
    [all && schedule === undefined, '--all needs --schedule'],
    [all && name !== undefined, 'give either a project or --all'],
    [!all && name === undefined, "missing required argument 'project'"],
    [(day ?? timeZone) && !isWindow, '--day and --time-zone need the times of --schedule'],
  ]
  for (const [applies, why] of refusals) if (applies) throw new UsageError(why)
}

export async function check(
  name: string,
  { only }: UpdateOptions,
  init: ProjectCallInit,
  context: CommandContext,
): Promise<number> {
  const result = await callProject('project.check-updates', { name, only }, init)
  const { images, system, isSecurity, failures } = result
  const lines = [
    ...(images.length > 0 ? [`There are newer images of ${images.join(', ')}.`] : []),
    ...(system ? [`${newerSystemText(isSecurity)}.`] : []),
    ...failures.map((failure) => `Not checked: ${failure}`),
  ]
  context.result('mycelium.project.check-updates/1', result, () =>
    lines.length > 0 ? lines : ['Everything is up to date.'],
  )
  return failures.length > 0 ? EXIT_FAILED : EXIT_OK
}

/** @param name - undefined for the whole network */
export async function schedule(
  name: string | undefined,
  options: UpdateOptions,
  init: ProjectCallInit,
  context: CommandContext,
): Promise<void> {
  const { only: part = 'images' } = options
  const result =
    name === undefined
      ? await callProject('project.schedule-all', { part, window: windowOf(options) }, init)
      : await callProject(
          'project.schedule',
          { name, part, window: options.schedule === 'network' ? 'network' : windowOf(options) },
          init,
        )
  const whose = name ?? 'each project without a window of its own'
  const subject = part === 'images' ? `The images of ${whose} are` : `The system of ${whose} is`
  const cost = part === 'system' ? ', which restarts its services' : ''
  context.result('mycelium.project.schedule/1', result, () => [
    result.window === undefined
      ? `${subject} updated only by hand.`
      : `${subject} updated in the window ${result.window}${cost}.`,
    ...(result.unmarked ?? []).map(
      ({ project, services }) =>
        `In ${project}, that includes ${services.join(', ')}, although only other services have ` +
        "Watchtower's label enable=true. To exclude a service, give it the label " +
        'com.centurylinklabs.watchtower.enable=false.',
    ),
  ])
}

function windowOf({ schedule = '', day, timeZone }: UpdateOptions) {
  if (schedule === 'off') return schedule
  const window = parseTimeWindow(schedule)
  if (window) return { ...window, ...(timeZone && { timeZone }), day }
  throw new UsageError(
    '--schedule must be two times of day, such as 03:00-05:00, or off, or for one project network',
  )
}
