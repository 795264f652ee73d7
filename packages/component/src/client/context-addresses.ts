/**
 * Keeps track of the addresses to which a context may send its key. They have files of their own,
 * so that no command rewrites the key.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeStateFile } from '../machine/state-file.ts'
import { type Login, loginSchema } from './context-file.ts'

/** The addresses that the user has given. No answer removes them. */
const GIVEN_FILE = 'given-addresses'
/** The addresses of the last answer that had a majority. They replace those of the invitation. */
const CONFIRMED_FILE = 'confirmed-addresses'
/** The order in which to try them. It adds no address, so any answer may write it. */
const ORDER_FILE = 'addresses'

/** What a node has said of the addresses of all full nodes. */
export interface AddressAnswer {
  /** The address at which the client has reached it. */
  readonly address: string
  readonly announced: readonly string[]
  /** True if it reaches no majority. It may then have been revoked without knowing it. */
  readonly isStale: boolean
}

/** Records the addresses that the user has given for a new context, which may be none. */
export async function saveGivenAddresses(folder: string, given: readonly string[]): Promise<void> {
  await writeStateFile(join(folder, GIVEN_FILE), given.join())
}

/** Returns the addresses of a context, in the order in which to try them. */
export async function readAddresses(folder: string, login: Login): Promise<string[]> {
  const [given, confirmed, order = []] = await Promise.all(
    [GIVEN_FILE, CONFIRMED_FILE, ORDER_FILE].map((file) => readList(folder, file)),
  )
  // An earlier release kept all that it had learned in the file of the order.
  const known = confirmed?.length
    ? [...(given ?? []), ...confirmed]
    : [...order, ...login.addresses]
  return [...new Set([...order.filter((one) => known.includes(one)), ...known])]
}

/** Updates the addresses after an answer. A stale one changes only their order. */
export async function learnAddresses(
  folder: string,
  login: Login,
  answer: AddressAnswer,
): Promise<void> {
  const { address, announced, isStale } = answer
  if (isStale) {
    // The next command begins with the nodes that this one does not reach.
    const rankOf = (one: string): number =>
      one === address ? announced.length : announced.indexOf(one)
    const known = await readAddresses(folder, login)
    const order = known.toSorted((one, other) => rankOf(one) - rankOf(other))
    return await writeList(folder, ORDER_FILE, order)
  }
  if (announced.length === 0) return
  if ((await readList(folder, GIVEN_FILE)) === undefined)
    await saveGivenAddresses(folder, inferGiven(login, answer))
  const confirmed = [...new Set([address, ...announced])]
  await writeList(folder, CONFIRMED_FILE, confirmed.toSorted())
  await writeList(folder, ORDER_FILE, confirmed)
}

/** Returns the valid addresses of a list that is separated by commas. */
export function addressesIn(text: string): string[] {
  const { element } = loginSchema.unwrap().shape.addresses
  return text.split(',').filter((one) => element.safeParse(one).success)
}

/**
 * Returns the addresses that the user gave to an earlier release, which put them before those of
 * the invitation. These begin with the first that has the port and the /24 of a current node.
 */
function inferGiven({ addresses }: Login, { address, announced }: AddressAnswer): string[] {
  const subnetOf = (one: string): string => one.replace(/\.\d+:/, ':')
  const first = addresses.findIndex((one) => announced.map(subnetOf).includes(subnetOf(one)))
  return addresses.filter(
    (one, index) => first === -1 || index < first || (one === address && !announced.includes(one)),
  )
}

async function readList(folder: string, file: string): Promise<string[] | undefined> {
  return await readFile(join(folder, file), 'utf8').then(addressesIn, () => undefined)
}

async function writeList(folder: string, file: string, list: readonly string[]): Promise<void> {
  if ((await readList(folder, file))?.join() !== list.join())
    await writeStateFile(join(folder, file), list.join())
}
