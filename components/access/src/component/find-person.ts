import { UsageError } from '@mycelium/component'
import type { Accounts, Person } from '../core/accounts.ts'

/** @throws {UsageError} if no person has this name */
export function personIn({ people }: Accounts, name: string): Person {
  const person = people.find((one) => one.name === name)
  if (person) return person
  throw new UsageError(`there is no person ${name}: see mycelium person list`)
}
