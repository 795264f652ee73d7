import type { Component } from '../contract/component.ts'
import { folded } from '../core/typed-text.ts'
import { UsageError } from '../errors.ts'
import { NODE_COMMANDS } from '../commands/node-commands.ts'
import type { Settings } from '../contract/settings.ts'
import { EXCLUSIVE_SERVICES, SHARED_SERVICES } from '../keys/node-services.ts'

export const COMPONENT_NAME: RegExp = /^[a-z][a-z0-9-]{0,31}$/

const EXCLUSIVE = EXCLUSIVE_SERVICES.map(({ name }) => name)
const NODE_SERVICES = [...EXCLUSIVE, ...SHARED_SERVICES.map(({ name }) => name)]

/** @throws {UsageError} if two components declare the same name, or one precedes its dependency */
export function checkNames(components: readonly Component[]): void {
  const ownFields = Object.keys(NODE_COMMANDS.status.output.shape)
  const owners = new Map(ownFields.map((field) => [`field of the status ${field}`, 'node']))
  const shared = new Set<Settings | undefined>()
  for (const { name, needs = [], settings, commands = {}, status } of components) {
    const refuse = (why: string): UsageError => new UsageError(`the component ${name} ${why}`)
    if (!COMPONENT_NAME.test(name)) throw refuse('must be named by 1 to 32 of a-z, 0-9 and -')
    const missing = needs.find(
      (need) => !owners.has(`name ${need}`) && !NODE_SERVICES.includes(need),
    )
    if (missing !== undefined) throw refuse(`needs ${missing}, which does not come before it`)
    const keys = shared.has(settings) ? [] : Object.keys(settings?.shape ?? {})
    shared.add(settings)
    for (const claim of [
      `name ${name}`,
      ...needs.filter((need) => EXCLUSIVE.includes(need)).map((need) => `service ${need}`),
      ...keys.map((key) => `setting ${folded(key)}`),
      ...Object.keys(commands).map((command) => `command ${command}`),
      ...Object.keys(status?.fields ?? {}).map((field) => `field of the status ${field}`),
    ]) {
      if (owners.has(claim)) throw refuse(`has the ${claim}, as ${owners.get(claim)} does`)
      owners.set(claim, name)
    }
  }
}
