/** The options and option parsers that several drills share. */
import { InvalidArgumentError, Option } from 'commander'

/** The name that users type for a key. Reports keep the released key `backup`. */
function nameOf(key: string): string {
  return key === 'backup' ? 'standby' : key
}

function namesOf(known: object): string {
  return Object.keys(known).map(nameOf).join(', ')
}

/** Returns a parser for a comma-separated list of the keys of `known`. */
export function listOf(known: object): (text: string) => readonly string[] {
  return (text) => {
    const keys = new Map(Object.keys(known).map((key) => [nameOf(key), key]))
    const names = text.split(',').map((name) => keys.get(name.trim()) ?? name.trim())
    const unknown = names.find((name) => !Object.hasOwn(known, name))
    if (unknown === undefined) return names
    throw new InvalidArgumentError(`There is no "${unknown}"; there are ${namesOf(known)}.`)
  }
}

/** Returns an option for such a list, whose help names the keys. */
export function listOption(flags: string, what: string, known: object): Option {
  return new Option(flags, `${what}: ${namesOf(known)}`).argParser(listOf(known))
}

export function slack(): Option {
  return new Option('--slack <factor>', 'multiply the promised time limits by this factor')
    .argParser(decimal(0, 100))
    .default(1)
    .hideHelp()
}

export function decimal(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (text.trim() !== '' && value >= min && value <= max) return value
    throw new InvalidArgumentError(`It must be a number from ${min} to ${max}.`)
  }
}
