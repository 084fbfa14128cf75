// Single sign-on. The tab remembers a login while it is at the identity provider; callback.js finishes it.
import { hasCode, request } from './api.js';

const PENDING_ITEM = 'raftkv-login';
const ACCESSOR_ITEM = 'raftkv-login-accessor';

/** @param {string} step @param {object} body */
const post = async (step, body) => (await request(`acl/oidc/${step}`, { method: 'POST', body: JSON.stringify(body) })).json();

/** @returns {Promise<{Name: string, DisplayName: string}[]>} */
export const listMethods = async () => (await request('internal/ui/oidc-auth-methods')).json();

/**
 * Deletes the token if this tab's login created it. Any other token may have more users.
 * @param {string} secret
 */
export async function endLogin(secret) {
  const headers = { 'X-Consul-Token': secret };
  try {
    if ((await (await request('acl/token/self?stale', { headers })).json()).AccessorID === sessionStorage.getItem(ACCESSOR_ITEM)) {
      await request('acl/logout', { method: 'POST', headers });
    }
  } catch (error) {
    if (!hasCode(error, 'token-not-found') && !hasCode(error, 'acl-disabled')) {
      throw error;
    }
  }
}

/** @param {string} AuthMethod */
export async function beginLogin(AuthMethod) {
  const proof = { AuthMethod, ClientNonce: crypto.getRandomValues(new Uint32Array(8)).join('-') };
  const { AuthURL } = await post('auth-url', { ...proof, RedirectURI: new URL('oidc/callback', location.href).href });
  const state = new URL(AuthURL).searchParams.get('state');
  sessionStorage.setItem(PENDING_ITEM, JSON.stringify({ proof, state, fragment: location.hash }));
  location.assign(AuthURL);
}

/** @param {URLSearchParams} query @returns {Promise<{secret: string, fragment: string}>} */
export async function finishLogin(query) {
  const { proof, state, fragment } = JSON.parse(sessionStorage.getItem(PENDING_ITEM) || '{}');
  if (query.get('state') !== state) {
    throw new Error('This tab did not start this login.');
  }
  sessionStorage.removeItem(PENDING_ITEM);
  if (!query.has('code')) {
    throw new Error(['The provider refused the login', query.get('error'), query.get('error_description')].filter(Boolean).join(': '));
  }
  const { SecretID, AccessorID } = await post('callback', { ...proof, State: state, Code: query.get('code'), Issuer: query.get('iss') });
  sessionStorage.setItem(ACCESSOR_ITEM, AccessorID);
  return { secret: SecretID, fragment };
}
