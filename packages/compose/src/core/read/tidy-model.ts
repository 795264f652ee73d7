import type { ComposeModel } from '../project-source.ts'
import { mapValues } from './move-paths.ts'

/** They have done their work, and name files or choices that the guest does not have. */
const SPENT_KEYS = ['profiles', 'develop', 'env_file', 'label_file', 'extends']
const NAME_LENGTH_MAX = 32

/** Makes what Compose printed a file that it reads again, with the same meaning. */
export function tidyModel(model: ComposeModel): ComposeModel {
  const without = (object: object, isLeft: (key: string, value: unknown) => boolean): object =>
    Object.fromEntries(Object.entries(object).filter(([key, value]) => !isLeft(key, value)))
  const services = mapValues(model.services, (service) => {
    const { depends_on: needs } = service
    const limits = service['ulimits'] as Readonly<Record<string, number | object>> | undefined
    return {
      ...without(service, (key, value) => value === null || SPENT_KEYS.includes(key)),
      // Its JSON leaves zeros out, which its schema asks for.
      ...(limits && {
        ulimits: mapValues(limits, (one) =>
          typeof one === 'object' ? { soft: 0, hard: 0, ...one } : one,
        ),
      }),
      // One that is not required may be of a profile that is off.
      ...(needs && {
        depends_on: without(needs, (key) => !(key in model.services)) as typeof needs,
      }),
    }
  })
  return { ...without(model, (key) => key.startsWith('x-')), services }
}

/** The nearest name that a VM may have. */
export function projectNameOf(wanted: string): string {
  return wanted
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-')
    .replace(/^(?![a-z])/, 'app-')
    .slice(0, NAME_LENGTH_MAX)
}
