/** Lists the public surface of each library, from its built declarations. */
import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative, sep } from 'node:path'
import ts from 'typescript'
import { aliasLine, sortLines, type Surface, type SurfaceLine } from './surface.ts'
import { root } from '../../test-support/system.ts'

interface Manifest {
  readonly name: string
  readonly engines: { readonly node: string }
  readonly exports: Readonly<Record<string, string | { readonly types: string }>>
}

/** A library, and the exports of its entry points (faces). */
interface Library {
  /** The name of its directory. */
  readonly id: string
  readonly manifest: Manifest
  readonly exported: readonly Export[]
}

interface Export {
  readonly face: string
  /** The exported name. It differs from the symbol's name if it is an alias. */
  readonly name: string
  readonly symbol: ts.Symbol
}

/**
 * Marks a declaration that is not exported itself, but that an export refers to. Changes to it are
 * visible to users.
 */
const REACHED = '(reached)'

const OPTIONS: ts.CompilerOptions = {
  strict: true,
  noEmit: true,
  target: ts.ScriptTarget.ES2024,
  module: ts.ModuleKind.NodeNext,
  lib: ['lib.es2024.d.ts', 'lib.esnext.disposable.d.ts'],
  types: ['node'],
}

const printer = ts.createPrinter({ removeComments: true })

/** Prints a declaration on one line. */
function textOf(node: ts.Node): string {
  return printer
    .printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/"([^"'\\]*)"/g, "'$1'") // Compilers differ in their quotes.
    .replace(/^(export )?(declare )?/, '')
    .replace(/;$/, '')
}

/** Returns the package that declares a node, such as `ram` or `@libp2p/interface`. */
function packageOf(node: ts.Node): string {
  const { fileName } = node.getSourceFile()
  const [, ofOthers] = /^.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(fileName) ?? []
  return ofOthers ?? relative(root, fileName).split(sep)[1] ?? ''
}

type Member = ts.ClassElement | ts.TypeElement | ts.EnumMember

function isPrivate(member: Member): boolean {
  const modifiers = ts.canHaveModifiers(member) ? (ts.getModifiers(member) ?? []) : []
  const { name } = member
  return (
    modifiers.some(({ kind }) => kind === ts.SyntaxKind.PrivateKeyword) ||
    (name !== undefined && ts.isPrivateIdentifier(name))
  )
}

/**
 * Returns a declaration's lines. Classes, interfaces and enums have an extra line for each member.
 */
function linesOf(name: string, declaration: ts.Node, isGiven: boolean): SurfaceLine[] {
  const isInterface = ts.isInterfaceDeclaration(declaration)
  const hasTypes = isInterface || ts.isClassDeclaration(declaration)
  if (!hasTypes && !ts.isEnumDeclaration(declaration)) {
    const kind = ts.isVariableDeclaration(declaration) ? 'const ' : ''
    return [{ text: `${name}: ${kind}${textOf(declaration)}` }]
  }
  const kind = isInterface ? 'interface' : hasTypes ? 'class' : 'enum'
  const parameters = hasTypes ? (declaration.typeParameters ?? []).map(textOf).join(', ') : ''
  const heritage = hasTypes ? (declaration.heritageClauses ?? []).map(textOf) : []
  const head = `${name}: ${kind}${parameters && ` <${parameters}>`}${heritage.join('')}`
  const members: readonly Member[] = [...declaration.members]
  const isNeeded = (member: Member): boolean =>
    isInterface && isGiven && !(ts.isTypeElement(member) && member.questionToken)
  return [
    { text: head },
    ...members
      .filter((member) => !isPrivate(member))
      .map((member) => ({
        text: `${name}.${textOf(member)}`,
        ...(isNeeded(member) && { neededIn: name }),
      })),
  ]
}

class Declarations {
  readonly #checker: ts.TypeChecker
  /** The declarations of values that programs pass in. `#gotten` has those that they receive. */
  readonly #given = new Set<ts.Node>()
  readonly #gotten = new Set<ts.Node>()

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker
  }

  /** Resolves an identifier to its declared symbol. */
  #declared(identifier: ts.Identifier): ts.Symbol | undefined {
    const symbol = this.#checker.getSymbolAtLocation(identifier)
    return symbol && this.follow(symbol)
  }

  follow(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol
  }

  /**
   * Classifies a declaration, and all that it refers to, as input or output. Parameters reverse the
   * direction.
   */
  sort(declaration: ts.Node, isGiven: boolean): void {
    const seen = isGiven ? this.#given : this.#gotten
    if (seen.has(declaration) || !isOurs(declaration)) return
    seen.add(declaration)
    const visit = (node: ts.Node, side: boolean): void => {
      if (ts.isIdentifier(node)) {
        for (const found of this.#declared(node)?.declarations ?? []) {
          if (isTopLevel(found)) this.sort(found, side)
        }
      }
      const isCall = ts.isFunctionLike(node)
      ts.forEachChild(node, (child) => {
        const isArgument = isCall && (ts.isParameter(child) || ts.isTypeParameterDeclaration(child))
        visit(child, isArgument ? !side : side)
      })
    }
    visit(declaration, isGiven)
  }

  linesOf({ id, manifest, exported }: Library): readonly SurfaceLine[] {
    const lines: SurfaceLine[] = [
      { text: `package ${manifest.name}` },
      { text: `engines node ${manifest.engines.node}` },
      ...Object.keys(manifest.exports).map((face) => ({ text: `face ${face}` })),
      ...exported
        .filter(({ name, symbol }) => name !== symbol.name)
        .map(({ face, name: alias, symbol }) => ({
          text: aliasLine(face, { alias, definition: symbol.name }),
        })),
    ]
    const known = new Set(exported.map(({ symbol }) => symbol))
    const left = [...exported]
    for (const { face, symbol } of left) {
      for (const declaration of symbol.declarations ?? []) {
        const name = `${face} ${symbol.name}`
        if (packageOf(declaration) !== id) {
          // A declaration from another package is listed in that package's surface.
          lines.push({ text: `${name}: from ${packageOf(declaration)}` })
          continue
        }
        lines.push(...linesOf(name, declaration, this.#given.has(declaration)))
        lines.push(...this.#inheritedByError(name, declaration))
        for (const found of this.#reachedFrom(declaration, (at) => packageOf(at) === id)) {
          if (known.has(found)) continue
          known.add(found)
          left.push({ face: REACHED, name: found.name, symbol: found })
        }
      }
    }
    const own = new Set(lines.map(({ text }) => text))
    const borrowed = this.#borrowedLines(id, left).filter(({ text }) => !own.has(text))
    return sortLines([...lines, ...borrowed])
  }

  /**
   * Returns the lines of what a package re-exports from our other packages, or refers to there. A
   * definition that has moved is so compared with what the release had in its old place.
   */
  #borrowedLines(id: string, listed: readonly Export[]): SurfaceLine[] {
    const lines: SurfaceLine[] = []
    const known = new Set(listed.map(({ symbol }) => symbol))
    const left = [...listed]
    for (const { face, symbol } of left) {
      for (const declaration of (symbol.declarations ?? []).filter(isOurs)) {
        const name = `${face} ${symbol.name}`
        // What is only referred to may share its name with another type of the release.
        const isGiven = face !== REACHED && this.#given.has(declaration)
        if (packageOf(declaration) !== id)
          lines.push(
            ...linesOf(name, declaration, isGiven),
            ...this.#inheritedByError(name, declaration),
          )
        for (const found of this.#reachedFrom(declaration, isOurs)) {
          if (known.has(found)) continue
          known.add(found)
          left.push({ face: REACHED, name: found.name, symbol: found })
        }
      }
    }
    return lines.map((line) => ({ ...line, isBorrowed: true }))
  }

  /**
   * Returns the lines for what a class inherits from `KnownError`, as if it declared that itself.
   */
  #inheritedByError(name: string, declaration: ts.Node): readonly SurfaceLine[] {
    if (!ts.isClassDeclaration(declaration)) return []
    const base = declaration.heritageClauses?.[0]?.types[0]?.expression
    if (base === undefined || textOf(base) !== 'KnownError') return []
    const checker = this.#checker
    const typeOf = (member: string): string | undefined => {
      const symbol = checker.getTypeAtLocation(declaration).getProperty(member)
      return symbol && checker.typeToString(checker.getTypeOfSymbol(symbol)).replaceAll('"', "'")
    }
    return [
      { text: `${name}: class extends CodedError<${typeOf('code')}>` },
      { text: `${name}.get name(): ${typeOf('name')}` },
      { text: `${name}.readonly code = ${typeOf('code')}` },
    ]
  }

  /** Returns the wanted types and constants that a declaration refers to. */
  #reachedFrom(declaration: ts.Node, isWanted: (at: ts.Node) => boolean): readonly ts.Symbol[] {
    const found: ts.Symbol[] = []
    const visit = (node: ts.Node): void => {
      const symbol = ts.isIdentifier(node) ? this.#declared(node) : undefined
      const [at] = symbol?.declarations ?? []
      if (symbol && at && isTopLevel(at) && isWanted(at)) {
        found.push(symbol)
      }
      ts.forEachChild(node, visit)
    }
    visit(declaration)
    return found
  }
}

const isOurs = (node: ts.Node): boolean =>
  /^(?:packages|components)\//.test(relative(root, node.getSourceFile().fileName)) &&
  !node.getSourceFile().fileName.includes('/node_modules/')

/** True unless the node is a parameter, a member, or a whole module imported with `import * as`. */
const isTopLevel = (node: ts.Node): boolean =>
  !ts.isSourceFile(node) && (ts.isSourceFile(node.parent) || ts.isVariableDeclaration(node))

export function surfaceOfLibraries(): Surface {
  const manifests = globSync('{packages,components}/*/package.json', { cwd: root }).map((file) => ({
    folder: join(root, dirname(file)),
    manifest: JSON.parse(readFileSync(join(root, file), 'utf8')) as Manifest,
  }))
  const facesOf = ({ folder, manifest }: (typeof manifests)[number]) =>
    Object.entries(manifest.exports).flatMap(([face, target]) =>
      typeof target === 'object' ? [{ face, file: join(folder, target.types) }] : [],
    )
  const libraries = manifests.filter((library) => facesOf(library).length > 0)
  const files = libraries.flatMap(facesOf).map(({ file }) => file)
  const program = ts.createProgram(files, OPTIONS)
  const checker = program.getTypeChecker()
  const declarations = new Declarations(checker)
  const exportsOf = (file: string): readonly ts.Symbol[] => {
    const source = program.getSourceFile(file)
    const symbol = source && checker.getSymbolAtLocation(source)
    if (symbol === undefined) throw new Error(`${file} exports nothing: is it built?`)
    return checker.getExportsOfModule(symbol)
  }
  const found = libraries.map((library) => ({
    id: basename(library.folder),
    manifest: library.manifest,
    exported: facesOf(library).flatMap(({ face, file }) =>
      exportsOf(file).map((symbol) => ({
        face,
        name: symbol.name,
        symbol: declarations.follow(symbol),
      })),
    ),
  }))
  for (const { symbol } of found.flatMap(({ exported }) => exported)) {
    for (const declaration of symbol.declarations ?? []) declarations.sort(declaration, false)
  }
  return new Map(found.map((library) => [library.id, declarations.linesOf(library)]))
}
