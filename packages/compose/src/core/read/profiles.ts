import { advise } from '@mycelium/interface/errors'
import type { ComposeModel } from '../model/project-source.ts'
import { entriesAt, type Remark, type Outline, remarksOn } from '../model/outline.ts'
import { assignmentsIn } from '../model/variables.ts'

interface Reading {
  readonly outline: Outline
  readonly environment: Readonly<Record<string, string>>
  readonly findings: Remark[]
}

/**
 * Warns of each service that its profile leaves out, and of each chosen profile that no service
 * has. Compose accepts both without a word.
 * @param given - the values of `--profile`, which replace `COMPOSE_PROFILES`
 */
export function remarkOnProfiles(
  { outline, environment, findings }: Reading,
  { services }: ComposeModel,
  given: readonly string[],
): void {
  const entries = entriesAt(outline, 'services.*.profiles.*')
  for (const entry of entries) {
    const [, name = '', , index] = entry.path
    if (index === '0' && !(name in services))
      remarksOn(entry, findings).warn(`${name} does not run without --profile ${entry.value}`)
  }
  const known = [...new Set(entries.flatMap(({ value }) => value ?? []))]
  const variables = new Map([...assignmentsIn(outline, '.env'), ...Object.entries(environment)])
  const [origin, chosen] =
    given.length > 0
      ? ['--profile', given]
      : ['COMPOSE_PROFILES', variables.get('COMPOSE_PROFILES')?.match(/[^\s,]+/g) ?? []]
  if ([...known, ...chosen].some((name) => name.includes('$'))) return
  const remedy = known.length > 0 ? `name one of ${known.join(', ')}` : 'leave it out'
  for (const name of chosen.filter((one) => one !== '*' && !known.includes(one))) {
    remarksOn({ file: '' }, findings).warn(
      advise(`${origin}: no service has the profile ${name}`, remedy),
    )
  }
}
