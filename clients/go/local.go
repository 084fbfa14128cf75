package raftkv

import (
	"encoding/json"
	"errors"
	"fmt"
)

// localSettings encodes a document that does not come from a cluster.
func localSettings(document any, number uint64) (*Settings, error) {
	data, err := json.Marshal(document)
	if err != nil {
		return nil, err
	}
	v := version{fmt.Sprintf("00000000-0000-0000-0000-%012d", number), number}
	if !isVersion(v, data) {
		return nil, errors.New("the settings must be a JSON object; pass JSON text as a json.RawMessage")
	}
	return &Settings{v, data}, nil
}

// firstLocal returns the settings of Config.Local or Config.LocalFile.
func firstLocal(config *Config) (*Settings, error) {
	if config.Local != nil {
		return localSettings(config.Local, 1)
	}
	data, err := readFile(config.LocalFile)
	if err != nil {
		return nil, err
	}
	var document json.RawMessage
	if err := json.Unmarshal(data, &document); err != nil {
		return nil, fmt.Errorf("%s is not JSON: %w", config.LocalFile, err)
	}
	settings, err := localSettings(document, 1)
	if err != nil {
		return nil, fmt.Errorf("%s does not contain a JSON object", config.LocalFile)
	}
	return settings, nil
}

// Push gives a new version to an instance that was started with Config.Local or Config.LocalFile. The
// document replaces the previous one. Push waits for Apply and returns its rejection, so Apply must
// not call it.
func (i *Instance) Push(document any) error {
	if !i.config.isLocal() {
		return errors.New("raftkv: Push needs Config.Local or Config.LocalFile")
	}
	i.pushing.Lock()
	defer i.pushing.Unlock()
	i.pushes++
	settings, err := localSettings(document, 1+i.pushes)
	if err == nil {
		done := make(chan error, 1)
		i.offer(offer{settings: settings, done: done})
		select {
		case err = <-done:
		case <-i.background.Done():
			if err = errors.New("the instance is closed"); len(done) > 0 {
				err = <-done
			}
		}
	}
	if err != nil {
		return fmt.Errorf("raftkv: %s: %w", i.config.App, err)
	}
	return nil
}
