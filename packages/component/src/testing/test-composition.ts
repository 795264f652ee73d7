import * as z from 'zod'
import { examine } from '../commands/complaint.ts'
import type { Component } from '../contract/component.ts'
import { UsageError } from '../errors.ts'
import { checkNames } from '../host/check-names.ts'
import type { OwnedCommand } from '../host/checked-command.ts'
import { secretsComponent } from '../secrets/component.ts'
import type { ConfigOf, SettingsShape } from '../contract/settings.ts'
import { nodesComponent } from './nodes-component.ts'

/** The components of a test network besides its stand-ins, with their commands and settings. */
export interface TestComposition {
  readonly components: readonly Component[]
  readonly commands: ReadonlyMap<string, OwnedCommand>
  readonly config: ConfigOf<SettingsShape>
  readonly allowedDirectories: readonly string[]
}

/** @throws {UsageError} if a daemon would refuse the components, or a setting is invalid */
export function composeForTest(
  given: readonly Component[],
  settings: Readonly<Record<string, unknown>>,
): TestComposition {
  const components = [nodesComponent, secretsComponent, ...given]
  checkNames([{ name: 'links' }, { name: 'state' }, ...components])
  const shape = components.flatMap((one) => Object.entries(one.settings?.shape ?? {}))
  const own = { allowedDirectories: z.array(z.string()).default([]) }
  const { data, complaint } = examine(
    z.strictObject(Object.fromEntries(shape)).extend(own),
    settings,
  )
  if (complaint !== undefined) throw new UsageError(`settings: ${complaint}`)
  const commands = components.flatMap((owner) =>
    Object.entries(owner.commands ?? {}).map(([name, spec]) => [name, { spec, owner }] as const),
  )
  const allowedDirectories = own.allowedDirectories.parse(data['allowedDirectories'])
  return { components, commands: new Map(commands), config: data, allowedDirectories }
}
