import { NODE_TYPES, type NodeTypeName } from '@mycelium/component'
import { InvalidArgumentError, Option } from 'commander'

/** The documented node types, with the values that certificates and JSON output use for them. */
const TYPES: ReadonlyMap<string, NodeTypeName> = new Map([
  ['full', 'sclerotium-dedicated'],
  ['light', 'rhizomorph'],
  ['client', 'hypha'],
])

/** Returns a node type as text output shows it, or an empty string if the type is unknown. */
export function nodeTypeLabel(type: NodeTypeName | undefined): string {
  if (type === 'sclerotium-dynamic') return 'full (dynamic)'
  return [...TYPES].find(([, stored]) => stored === type)?.[0] ?? type ?? ''
}

/** Creates `--type`. It also accepts the stored values, which are the released names. */
export function nodeTypeOption(description: string): Option {
  const names = [...TYPES.keys()]
  return new Option('--type <type>', description)
    .choices(names)
    .default(TYPES.get('full'), '"full"')
    .argParser((text) => {
      const type = TYPES.get(text) ?? NODE_TYPES.find((stored) => stored === text)
      if (type !== undefined) return type
      throw new InvalidArgumentError(`Allowed choices are ${names.join(', ')}.`)
    })
}
