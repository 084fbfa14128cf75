// A made-up company with 30 services in three environments. Its instances use the reporting protocol directly.
'use strict';
const { startSecured } = require('./cluster');
const { until } = require('./wait');

const SERVICES = ['billing', 'cart', 'catalog', 'checkout', 'identity', 'mail', 'orders', 'reviews', 'search', 'shipping']
  .flatMap((team) => [team, `${team}-web`, `${team}-worker`]);
const COPIES = { dev: 1, staging: 1, prod: 4 };
const POLICY = { Steps: ['1', 'pause', '50%', '100%'], Bake: '1s', ReadyTimeout: '10m' };

class App {
  constructor(node, service, environment) {
    Object.assign(this, { node, service, environment, name: `${service}/${environment}`, key: `config/${service}/${environment}.yaml` });
    this.ids = Array.from({ length: COPIES[environment] }, (_, i) => `${service}-${environment}-${i + 1}`);
  }

  async create() {
    const { node, service, environment } = this;
    await this.write(environment === 'prod' ? 20 : 2);
    await node.put(`kv/secrets/${this.name}/db/password`, `${environment}-password`);
    await node.put(`apps/definition/${this.name}`, { Policy: environment === 'prod' ? POLICY : null,
      Layers: ['config/shared.yaml', `config/${service}/base.json`, this.key, `secrets/${this.name}/`].map((Name) => ({ Name })) });
    for (const [at, ID] of this.ids.entries()) {
      await node.put('agent/service/register',
        { ID, Name: `${service}-${environment}`, Address: `192.0.2.${at + 11}`, Port: 8080, Check: { TTL: '1h', Status: 'passing' } });
    }
    await this.follow();
  }

  write(pool, message = 'Import from git') {
    const text = `db:\n  host: db.${this.environment}.example\n  pool: ${pool}\n${this.environment === 'prod' ? 'debug: null\n' : ''}`;
    return this.node.putAs(this.node.headers['X-Consul-Token'], this.key, text, message);
  }

  async change(pool, message) {
    await this.write(pool, message);
    await this.pool(); // waits for the merge, so that two changes never share a version
  }

  async pool() {
    return (await this.node.get(`app/${this.name}`)).db.pool;
  }

  status() {
    return this.node.get(`apps/status/${this.name}`);
  }

  report(Instance, report) {
    return this.node.put(`apps/report/${this.name}`, { Instance, ...report });
  }

  check(id, Status, Output = '') {
    return this.node.put(`agent/check/update/service:${id}`, { Status, Output });
  }

  // Every instance applies the version that it is offered, and passes its check.
  async follow() {
    for (const id of this.ids) {
      const response = await this.node.fetch(`/v1/app/${this.name}?instance=${id}`);
      await response.text();
      await this.report(id, { Applied: response.headers.get('X-Raftkv-App-Version-Id') });
      await this.check(id, 'passing');
    }
  }

  followUntil(state) {
    return until(`the rollout of ${this.name} is ${state}`, async () => {
      await this.follow();
      const { Rollout } = await this.status();
      return Rollout.State === state && Rollout.Step > 1;
    });
  }

  // The canary exits with the candidate, which fails the rollout.
  async reject(Detail = '') {
    const { ID, AppliedID } = await this.canary();
    await this.report(ID, { Applied: AppliedID, Rejected: (await this.status()).Rollout.VersionID, Reason: 'exited', Detail });
  }

  canary() {
    return until('an instance is chosen', async () => (await this.status()).Instances.find(({ Chosen, Target, Applied }) => Chosen && Target !== Applied));
  }
}

async function startCompany(services = SERVICES, environments = Object.keys(COPIES)) {
  const { node, manager } = await startSecured();
  await node.put('kv/config/shared.yaml', 'db:\n  host: localhost\n  port: 5432\ndebug: true\nlog:\n  level: info\nregions: [eu, us]\n');
  await Promise.all(services.map((service) => node.put(`kv/config/${service}/base.json`, '{"rate": 1.10, "tenant": 9007199254740993}')));
  const apps = services.flatMap((service) => environments.map((environment) => new App(node, service, environment)));
  await Promise.all(apps.map((app) => app.create()));
  return { node, manager, apps: Object.fromEntries(apps.map((app) => [app.name, app])) };
}

let started;
const company = () => (started = started || startCompany());

// Opens a tab of an app with the management token. The tests share the company, so each changes only its own apps.
async function openApp(page, name, tab = '') {
  const { node, manager, apps } = await company();
  await page.openWithToken(node, `apps?app=${name}&tab=${tab}`, manager);
  return { node, apps, app: apps[name] };
}

module.exports = { company, openApp, startCompany };
