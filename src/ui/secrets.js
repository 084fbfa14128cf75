// Knows which keys are secret. Their values stay off the page until the user presses Reveal, which lasts until the next navigation.
import { read } from './api.js';
import { button } from './dom.js';

export const MASK = '(secret)';

/** While `prefixes` is null, every key counts as secret. */
export const secrets = { prefixes: /** @type {string[] | null} */ (null), areRevealed: false };

/** @type {Map<string, string[]>} */
const maskedValues = new Map();

const announce = () => dispatchEvent(new Event('secretschange'));

export async function loadSecrets() {
  const response = await read('secret-prefixes');
  const text = await response.text();
  const before = secrets.prefixes;
  secrets.prefixes = response.ok ? JSON.parse(text).Prefixes : null;
  if (before && JSON.stringify(before) !== JSON.stringify(secrets.prefixes)) {
    announce();
  }
}

/** @param {string} key empty if it is unknown */
export const isSecret = (key) => !secrets.prefixes || secrets.prefixes.some((prefix) => !key || key.startsWith(prefix));

/** @param {string} key */
export const isHidden = (key) => !secrets.areRevealed && isSecret(key);

export const revealButton = () => button(secrets.areRevealed ? 'Hide' : 'Reveal', () => {
  secrets.areRevealed = !secrets.areRevealed;
  announce();
}, 'reveal');

/**
 * Numbers the distinct secret values of a setting, so that comparisons still show where they differ. An overridden object
 * may have been merged from other keys than the one that is named.
 * @param {string} path @param {{Key: string, Value?: string, isMasked?: boolean}} source
 */
export function maskSetting(path, source) {
  if (source.Value && isHidden(source.Value.startsWith('{"') ? '' : source.Key)) {
    const values = [...new Set(maskedValues.get(path)).add(source.Value)];
    maskedValues.set(path, values);
    source.Value = `(secret ${values.indexOf(source.Value) + 1})`;
    source.isMasked = true;
  }
}

/**
 * Text from parsers and programs may quote the settings.
 * @param {AppStatus} app
 */
export function maskStatus(app) {
  const mask = (/** @type {string} */ text) => (text && app.HasSecrets && !secrets.areRevealed ? '(hidden until you press Reveal)' : text);
  return { ...app, FaultDetail: mask(app.FaultDetail),
    Instances: app.Instances.map((one) => ({ ...one, Detail: mask(one.Detail), Output: mask(one.Output) })) };
}
