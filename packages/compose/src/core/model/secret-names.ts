/** Tells from a variable's name whether it is a secret, who issues it, and which form it needs. */
import type { WantedPassword } from './project-source.ts'

/** Matches the names by which Coolify's templates ask for a random value. */
export const GENERATED: RegExp =
  /^SERVICE_(PASSWORD(?:WITHSYMBOLS)?|(?:REAL)?BASE64|HEX|(?:LOWERCASE)?USER)_(?:(32|64|128)_)?./
/** Matches passwords, and the secrets that an application normally chooses itself. */
const PASSWORD =
  /(?:PASSW(?:OR)?D|_PASS|_PWD?|SECRET|KEY_BASE|SALT|(?:SECRET|ENCRYPTION|MASTER)_KEY|APP_SEED)$/i
/** Matches keys and tokens that no third party issues, although most keys and tokens are issued. */
const OWN_KEY = anyOf(
  /^APP_KEY$|(?:MASTER_?KEY|PEPPER|(?:ADMIN|ROOT|MASTER)_?(?:PASS|TOKEN))$/,
  /(?:(?:ENC|CRYPTO|HMAC|JWT|COOKIE|FERNET)_|ENCRYPTION|SECRET)KEY$/,
)
const KEY = /(?:_KEY|TOKEN)$/i
const SWITCH = /(?:^|_)(?:ALLOW|ENABLED?|DISABLED?|USE|REQUIRE|RANDOM|HASHED)_/i

/** Matches the protocols and providers whose credentials have never been generated. */
const ISSUED =
  /SMTP|IMAP|MAIL|CLIENT|OAUTH|OIDC|LDAP|VPN|PROXY|AWS|S3_|STRIPE|GITHUB|GOOGLE|CAPTCHA|API_/i
/** Further words for third parties. The rules for neighboring variables find many more. */
const PROVIDERS = new Set(
  `ADAFRUIT AIRTABLE ALGOLIA ANTHROPIC APPLE AUTH0 AZURE AZUREAD B2 BACKBLAZE BITBUCKET BOT BREVO
  CF CLERK CLOUDFLARE CLOUDINARY CONSUMER DDNS DIGITALOCEAN DISCORD DOCKERHUB DROPBOX DUCKDNS
  DYNDNS FACEBOOK FB FIREBASE GCP GCS GDRIVE GITLAB HETZNER HUB ICLOUD INSTAGRAM LASTFM
  LEMONSQUEEZY LICENSE LINKEDIN LINODE MAPBOX MAXMIND MICROSOFT MYJDOWNLOADER NGROK NOIP NORDIGEN
  NOTION OKTA OPENAI OPENID OVH PADDLE PAYPAL PLAID PLEX PORKBUN POSTMARK PUSHER PUSHOVER R2 REDDIT
  REGISTRY RESEND SAML SENDGRID SENTRY SES SHOPIFY SLACK SMS SPACES SPOTIFY SSO STEAM STRAVA
  TAILSCALE TELEGRAM TIKTOK TMDB TRAKT TUNNEL TURNSTILE TWILIO TWITCH TWITTER WASABI WHATSAPP
  YOUTUBE ZOOM`.split(/\s+/),
)

/** True if a variable holds a secret, including kinds that are never generated. */
export function isPasswordName(name: string): boolean {
  return GENERATED.test(name) || secretKindOf(name) !== undefined
}

/**
 * Classifies a name. A `password` or an `own key` is generated unless something speaks against it,
 * and a `key` only if something speaks for it.
 */
export function secretKindOf(name: string): 'password' | 'own key' | 'key' | undefined {
  if (SWITCH.test(name)) return undefined
  if (PASSWORD.test(name)) return 'password'
  if (OWN_KEY.test(name)) return 'own key'
  return KEY.test(name) ? 'key' : undefined
}

/** True if all releases generate a value for this name when they know nothing else about it. */
export function isGeneratedByName(name: string): boolean {
  return GENERATED.test(name) || (secretKindOf(name) === 'password' && !ISSUED.test(name))
}

/** Joins patterns into one that ignores case. */
export function anyOf(...patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'), 'i')
}

export const wordsOf = (name: string): string[] => name.toUpperCase().split(/[^A-Z0-9]+/)

/** Returns the words of a name that suggest a third party, such as `SMTP` or `SLACK`. */
export function issuerWordsOf(name: string): string[] {
  return wordsOf(name).filter((word) => PROVIDERS.has(word) || ISSUED.test(`${word}_`))
}

/**
 * Chooses the alphabet and length of a generated value.
 * @param isBase64 - true if the application decodes the value to a key of 32 bytes
 */
export function formOf(name: string, isBase64 = false): WantedPassword {
  const [, kind, digits = '32'] = GENERATED.exec(name) ?? []
  const length = Number(digits)
  if (kind === 'REALBASE64') return { name, form: 'base64', length }
  // For HEX, the number in the name counts bytes.
  if (kind === 'HEX') return { name, form: 'hex', length: 2 * length }
  if (kind?.endsWith('USER')) return { name, form: 'letters', length: 16 }
  if (kind) return { name, form: 'alphanumeric', length }
  if (isBase64) return { name, form: 'base64', length }
  // Frameworks reject session keys shorter than 50 or 64 characters. Laravel's APP_KEY and most
  // master keys must have exactly 32.
  return /SECRET|SEED/i.test(name)
    ? { name, form: 'hex', length: 64 }
    : { name, form: 'alphanumeric', length }
}

/** Returns the remedy for a variable that is not set, and for which no value is generated. */
export function remedyForUnset(name: string): string {
  if (/VAPID/i.test(name) && KEY.test(name))
    return 'set it in .env; npx web-push generate-vapid-keys makes a pair of keys'
  if (secretKindOf(name) === undefined || /PRIVATE|PUBLIC/i.test(name)) return 'set it in .env'
  return issuerWordsOf(name).length > 0 || secretKindOf(name) !== 'key'
    ? 'set it in .env; it is not generated, because it seems to belong to an outside service'
    : 'set it in .env; if any random value will do, openssl rand -hex 32 makes one'
}
