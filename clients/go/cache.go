package raftkv

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// cache is the content of Config.CacheFile.
type cache struct {
	App      string
	Cluster  string
	Version  version
	Document json.RawMessage
}

// readFile refuses pipes and devices, which could block forever, and skips a byte-order mark.
func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxBodySize {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("not a regular file of at most 4 MiB")}
	}
	data, err := os.ReadFile(path)
	return bytes.TrimPrefix(data, []byte("\ufeff")), err
}

// loadCache returns nil if the file is missing or empty.
func loadCache(path, app string) (*cache, error) {
	data, err := readFile(path)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && len(bytes.TrimSpace(data)) == 0) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var c cache
	if json.Unmarshal(data, &c) != nil || c.App != app || !isVersion(c.Version, c.Document) {
		return nil, fmt.Errorf("%s is not a cache of this app", path)
	}
	return &c, nil
}

func (c *cache) settings() *Settings { return &Settings{version: c.Version, document: c.Document} }

// save replaces the file atomically, so that a crash leaves either version.
func (c *cache) save(path string) error {
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	err = json.NewEncoder(file).Encode(c)
	if err == nil {
		err = file.Sync()
	}
	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
