/** Options may stand anywhere among the words of a command line, also before the command. Pure. */

/** A program, or one of its commands, which may have some of its own; commander's fit. */
export interface CommandNames {
  readonly commands: readonly (CommandNames & NamedCommand)[]
}

export interface NamedCommand {
  name(): string
  aliases(): readonly string[]
}

/** True if `word` is the command's name or one of its aliases. */
export function isNamed(command: NamedCommand, word: string): boolean {
  return command.name() === word || command.aliases().includes(word)
}

export interface OrderedWords {
  /** Its name, as `vm create`; empty: there is none. */
  readonly command: string
  readonly words: readonly string[]
}

/**
 * Puts the options that stand before a command, or between its words, behind it: there each command
 * looks for its own. The order of all else stays.
 *
 * @param valued - options that have a value, with their dashes, of all commands
 * @param bare - those that have none in some command: the name of a command is not their value
 */
export function optionsLast(
  args: readonly string[],
  program: CommandNames,
  valued: ReadonlySet<string>,
  bare: ReadonlySet<string> = new Set(),
): OrderedWords {
  const path: string[] = []
  const options: string[] = []
  let { commands } = program
  let at = 0
  for (; at < args.length; at++) {
    const word = args[at] ?? ''
    const found = commands.find((one) => isNamed(one, word))
    if (found !== undefined) {
      path.push(word)
      commands = found.commands
    } else if (/^-./.test(word) && word !== '--') {
      options.push(word)
      const next = args[at + 1]
      if (next === undefined || !valued.has(word)) continue
      if (bare.has(word) && commands.some((one) => isNamed(one, next))) continue
      options.push(next)
      at++
    } else break
  }
  return { command: path.join(' '), words: [...path, ...options, ...args.slice(at)] }
}

/**
 * Ends our options where the command line of another program begins, as in `run IMAGE ls -o`.
 *
 * @param ownCount - so many words that are no options stand before that
 * @param valued - options of this command that have a value
 */
export function withOptionsEnded(
  words: readonly string[],
  ownCount: number,
  valued: ReadonlySet<string>,
): readonly string[] {
  let at = 0
  for (let count = 0; count < ownCount && at < words.length; at++) {
    const word = words[at] ?? ''
    if (word === '--') return words
    if (!/^-./.test(word)) count++
    else if (takesNextWord(word, valued)) at++
  }
  return at >= words.length || words[at] === '--' ? words : words.toSpliced(at, 0, '--')
}

/** `-dp 80` does, `-p80` does not. */
function takesNextWord(option: string, valued: ReadonlySet<string>): boolean {
  if (option.startsWith('--')) return valued.has(option)
  return option.split('').findIndex((letter) => valued.has(`-${letter}`)) === option.length - 1
}
