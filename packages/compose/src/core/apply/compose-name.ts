/**
 * Keeps the name under which Compose first ran in a guest. A clone or a restored copy has another
 * project name, but the containers, volumes, networks and built images of the original.
 */
import type { ComposeModel, ProjectSource } from '../model/project-source.ts'
import { mapValues } from '../model/move-paths.ts'
import { withAliases, withLegacyNames } from '../model/networks.ts'

/** Returns the project name that Compose uses. Messages to the user have the source's `name`. */
export function composeNameOf({ name, model }: Pick<ProjectSource, 'name' | 'model'>): string {
  return typeof model['name'] === 'string' ? model['name'] : name
}

/**
 * Returns the source with the model that the reader would have made under the guest's name.
 * @param applied - what Compose last ran with, or undefined before the first apply
 */
export function withGuestName(
  source: ProjectSource,
  applied: { readonly name: string; readonly model: ComposeModel } | undefined,
): ProjectSource {
  const { name: given, model } = source
  if (applied === undefined || applied.name === given)
    return composeNameOf(source) === given
      ? source
      : { ...source, model: { ...model, name: given } }
  const { name } = applied
  const sections = (['volumes', 'networks', 'secrets', 'configs'] as const).flatMap((kind) => {
    if (model[kind] === undefined) return []
    const resources = mapValues(model[kind], (resource, key) => {
      const [wanted, used] = [resource['name'], applied.model[kind]?.[key]?.['name']]
      if (typeof wanted !== 'string' || wanted === used) return resource
      if (wanted === `${given}_${key}`) return { ...resource, name: `${name}_${key}` }
      // The file may derive a name of its own from COMPOSE_PROJECT_NAME.
      return wanted.replace(given, name) === used ? { ...resource, name: used } : resource
    })
    return [[kind, resources] as const]
  })
  // The file may also reach a container by a name that it derives in that way.
  const words = new Set(JSON.stringify(model.services).match(/[\w-]+/g))
  const renamed = withAliases({ ...model, ...Object.fromEntries(sections), name }, (service) =>
    [`${given}-${service}-1`].filter((alias) => words.has(alias)),
  )
  return { ...source, model: withLegacyNames(renamed) }
}
