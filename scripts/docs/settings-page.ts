/** Renders `docs/reference/settings.md` from the schemas of the settings and their doc comments. */
import type { Composition } from '../../packages/node/src/composition.ts'
import { variableOf } from '../../packages/node/src/config/config.ts'
import { sharingOf } from '../../packages/node/src/config/network-settings.ts'
import { documented } from './doc-comments.ts'
import { type Block, byText, code, linkTo, oneOf, page, withPageLinks } from './markdown.ts'

/** The part of a JSON Schema that describes a setting's values. */
interface Schema {
  readonly type?: string
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly anyOf?: readonly Schema[]
  readonly items?: Schema
  readonly minimum?: number
  readonly maximum?: number
  readonly maxItems?: number
}

/**
 * @param source - the text of all `settings.ts` files
 * @throws if a setting does not have exactly one doc comment there
 */
export function settingsPage(composition: Composition, source: string): string {
  const comments = documented(source, / {2}(\w+): /)
  const settings = Object.entries(composition.shape).toSorted(([one], [other]) =>
    byText(one.toLowerCase(), other.toLowerCase()),
  )
  return page('the `settings.ts` files', [
    '# Settings',
    'A node runs without any of these settings. [Configuration](configuration.md) says where to ' +
      'put them, and which source overrides which.',
    settings.map(([key]) => linkTo(key)).join(', '),
    ...settings.flatMap(([key, schema]): Block[] => {
      const [found, ...others] = comments.filter(({ groups }) => groups[0] === key)
      if (found === undefined || others.length > 0) {
        throw new Error(`the setting ${key} needs exactly one doc comment in a settings.ts`)
      }
      const values = valuesOf(schema.toJSONSchema({ io: 'input' }) as Schema)
      const facts = [
        `Default: ${code(JSON.stringify(schema.parse(undefined)))}`,
        `Values: ${values}`,
        ...sourcesOf(composition, key),
      ]
      const list = facts.map((fact) => `- ${fact}`).join('\n')
      return [`## ${key}`, withPageLinks(found.comment), list]
    }),
  ])
}

function valuesOf(schema: Schema): string {
  const { type = '', anyOf, items = {}, minimum = 0, maximum = 0, maxItems } = schema
  const choices = schema.enum ?? ('const' in schema ? [schema.const] : undefined)
  if (choices) return oneOf(choices.map((choice) => code(String(choice))))
  if (anyOf) return oneOf(anyOf.map(valuesOf))
  switch (type) {
    case 'boolean':
      return '`true` or `false`'
    case 'integer':
      return `${minimum} to ${maximum}`
    case 'string':
      return 'text'
    case 'array': {
      const list = maxItems === undefined ? 'a list' : `a list of up to ${maxItems} entries`
      return items.enum ? `${list} of ${valuesOf(items)}` : list
    }
    default:
      throw new Error(`there is no description for the values of ${JSON.stringify(schema)}`)
  }
}

/** Lists the ways to set a key besides the configuration files. */
function sourcesOf(composition: Composition, key: string): string[] {
  const [flag] = composition.settings.find(({ shape }) => key in shape)?.flags?.[key] ?? []
  const sharing = sharingOf(composition, key)
  const scopes = { network: 'for all nodes, or for some', node: 'for one node at a time' }
  const scope =
    typeof sharing === 'string' ? scopes[sharing] : `refused, because ${sharing.localBecause}`
  return [
    `Variable: ${code(variableOf(key))}`,
    ...(flag === undefined ? [] : [`Option of \`up\`: ${code(flag)}`]),
    `\`config set\`: ${scope}`,
  ]
}
