import type { ComposeModel } from '../model/project-source.ts'
import { mapValues } from '../model/move-paths.ts'

/** Keys that Compose has already resolved. They name files or choices that the guest lacks. */
const SPENT_KEYS = ['profiles', 'develop', 'env_file', 'label_file', 'extends']

/** Turns Compose's output into a file that Compose accepts again, with the same meaning. */
export function tidyModel(model: ComposeModel): ComposeModel {
  const without = (object: object, isLeft: (key: string, value: unknown) => boolean): object =>
    Object.fromEntries(Object.entries(object).filter(([key, value]) => !isLeft(key, value)))
  const services = mapValues(model.services, (service) => {
    const { depends_on: needs } = service
    const limits = service['ulimits'] as Readonly<Record<string, number | object>> | undefined
    return {
      ...without(service, (key, value) => value === null || SPENT_KEYS.includes(key)),
      // Compose's JSON omits zeros that its schema requires.
      ...(limits && {
        ulimits: mapValues(limits, (one) =>
          typeof one === 'object' ? { soft: 0, hard: 0, ...one } : one,
        ),
      }),
      // An optional dependency may belong to an inactive profile.
      ...(needs && {
        depends_on: without(needs, (key) => !(key in model.services)) as typeof needs,
      }),
    }
  })
  return { ...without(model, (key) => key.startsWith('x-')), services }
}
