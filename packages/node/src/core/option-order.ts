/** Reorders arguments so that options may appear anywhere, including before the command. */

/** A program or command with its subcommands. Commander's `Command` satisfies this type. */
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
  /** The command's full name, such as `vm create`. It is empty if there is no command. */
  readonly command: string
  readonly words: readonly string[]
}

/**
 * Moves options that precede a command, or appear between its words, to after it, where the command
 * parses them. Everything else keeps its order.
 *
 * @param valued - the options of all commands that take a value, with their dashes
 * @param bare - the options that take no value in some command; a command name is never their value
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
  // The word after an unknown option may be its value.
  let isAllKnown = true
  for (; at < args.length; at++) {
    const word = args[at] ?? ''
    const found = commands.find((one) => isNamed(one, word))
    if (found !== undefined) {
      path.push(word)
      commands = found.commands
    } else if (/^-./.test(word) && word !== '--') {
      options.push(word)
      isAllKnown &&= valued.has(word.replace(/=.*/s, '')) || bare.has(word)
      const next = args[at + 1]
      if (next === undefined || !valued.has(word)) continue
      if (bare.has(word) && commands.some((one) => isNamed(one, next))) continue
      options.push(next)
      at++
    } else break
  }
  // An unknown command comes first too, so that the error is about it and not about an option.
  const isUnknown = commands.length > 0 && /^[^-]/.test(args[at] ?? '')
  const named = isUnknown && isAllKnown ? args.slice(at, ++at) : []
  return { command: path.join(' '), words: [...path, ...named, ...options, ...args.slice(at)] }
}

/**
 * Inserts `--` where the command line of another program begins, as in `run IMAGE ls -o`.
 *
 * @param ownCount - the number of positional words that precede that command line
 * @param valued - the options of this command that take a value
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

/** True if the next word is the option's value, as in `-dp 80` but not in `-p80`. */
function takesNextWord(option: string, valued: ReadonlySet<string>): boolean {
  if (option.startsWith('--')) return valued.has(option)
  return option.split('').findIndex((letter) => valued.has(`-${letter}`)) === option.length - 1
}

/** Returns the value that an option has last in some words, as `--name VALUE` or `--name=VALUE`. */
export function lastValueOf(option: string, words: readonly string[]): string | undefined {
  const parted = words.flatMap((word) =>
    word.startsWith(`${option}=`) ? [option, word.slice(option.length + 1)] : word,
  )
  return parted.findLast((_, at) => parted[at - 1] === option)
}

/** Returns the options in some words that select a node. */
export function nodeOptionsIn(words: readonly string[]): {
  readonly dataDir?: string
  readonly configDir?: string
} {
  const [dataDir, configDir] = [
    lastValueOf('--data-dir', words),
    lastValueOf('--config-dir', words),
  ]
  return { ...(dataDir && { dataDir }), ...(configDir && { configDir }) }
}
