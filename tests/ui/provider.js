// The npm package oidc-provider on loopback, with a login page that has a link for each person.
'use strict';
const crypto = require('crypto');
const http = require('http');
const path = require('path');

const CLIENT = { OIDCClientID: 'raftkv', OIDCClientSecret: 'a secret: +&%/=' };
const GROUPS = { dana: ['staff', 'ops'], eli: ['staff'] };

async function listen(handler) {
  const server = http.createServer(handler);
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  return Object.assign(server, { url: `http://127.0.0.1:${server.address().port}` });
}

async function interact(provider, request, response) {
  const accountId = request.url.split('?')[1];
  if (!accountId) {
    response.setHeader('Content-Type', 'text/html');
    return response.end(['dana', 'eli', 'cancel'].map((name) => `<p><a class="choice" href="?${name}">${name}</a>`).join(''));
  }
  const grant = new provider.Grant({ accountId, clientId: CLIENT.OIDCClientID });
  grant.addOIDCScope((await provider.interactionDetails(request, response)).params.scope);
  return provider.interactionFinished(request, response, accountId === 'cancel'
    ? { error: 'access_denied', error_description: '<b>cancelled</b>' }
    : { login: { accountId }, consent: { grantId: await grant.save() } });
}

// By default, this provider requires PKCE, and puts the email address and the groups only in its UserInfo response.
async function startProvider(redirects) {
  const { default: Provider } = await import(path.resolve('tests/ui/npm/node_modules/oidc-provider/lib/index.js'));
  const server = await listen();
  const { privateKey } = crypto.generateKeyPairSync('rsa', { modulusLength: 2048, privateKeyEncoding: { format: 'jwk' } });
  const provider = new Provider(server.url, {
    clients: [{ client_id: CLIENT.OIDCClientID, client_secret: CLIENT.OIDCClientSecret, redirect_uris: redirects }],
    jwks: { keys: [privateKey] },
    cookies: { keys: ['test'] },
    claims: { email: ['email', 'email_verified'], groups: ['groups'] },
    features: { devInteractions: { enabled: false } },
    ttl: { AccessToken: 600, AuthorizationCode: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    renderError: (context, body) => Object.assign(context, { body }),
    findAccount: (_, sub) => ({
      accountId: sub, claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups: GROUPS[sub] }),
    }),
  });
  const serve = provider.callback();
  server.on('request', (request, response) =>
    (request.url.startsWith('/interaction/') ? interact(provider, request, response) : serve(request, response)));
  return { OIDCDiscoveryURL: server.url, ...CLIENT, AllowedRedirectURIs: redirects };
}

module.exports = { listen, startProvider };
