/** Finds the service and the command in the words of `mycelium exec`. */
import { UsageError } from '@mycelium/component'

interface Target {
  readonly service: string
  readonly command: string[]
}

/**
 * Resolves the words after `exec PROJECT --`, which may leave out a project's only service. If the
 * first word names a service and more follow, it is the service.
 *
 * @param services - the project's services, which are unknown while its guest is stopped
 * @throws {UsageError} if the words have no service, and the project has not exactly one
 */
export function targetAmong(services: readonly string[], words: readonly string[]): Target {
  const [only, ...others] = new Set(services)
  const [service = '', ...command] = words
  if (command.length > 0 && (only === undefined || services.includes(service)))
    return { service, command }
  if (only !== undefined && others.length === 0) return { service: only, command: [...words] }
  const known = only === undefined ? '' : `, one of ${[only, ...others].join(', ')}`
  throw new UsageError(`give the service before the command${known}`)
}
