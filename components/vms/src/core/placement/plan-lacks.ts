/** The obstacles in a plan, which earlier releases read as plain texts. */
import { type Advised, advisedOf } from '@mycelium/interface/errors'

interface LackFields {
  readonly lacks: readonly string[]
  readonly advisedLacks?: readonly Advised[] | undefined
}

export function lackFields(said: readonly (string | Advised)[]): {
  lacks: string[]
  advisedLacks?: Advised[]
} {
  const all = said.map(advisedOf)
  const lacks = all.map(({ message }) => message)
  return { lacks, ...(all.some(({ remedy }) => remedy) && { advisedLacks: all }) }
}

export function lacksIn({ lacks, advisedLacks }: LackFields): readonly Advised[] {
  return advisedLacks ?? lacks.map(advisedOf)
}
