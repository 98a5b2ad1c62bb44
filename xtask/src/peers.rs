//! Python packages and the broker that tests communicate with, in environments in the target folder.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::command::Cmd;
use crate::workspace::Workspace;

/// A virtual environment with packages. Versions are in the format of pip.
pub(crate) struct Environment {
    /// The name of the folder.
    folder: &'static str,
    /// The packages.
    packages: &'static [&'static str],
}

/// Clients for MQTT, AMQP and SQS, and an SQS server. Qpid Proton is distributed as source code, so
/// pip needs a C compiler and the headers of Python.
pub(crate) const BRIDGE: Environment = Environment {
    folder: "peers",
    packages: &[
        "boto3==1.45.16",
        // moto's server needs these two. Its extra `server` would add the large dependencies of all other services.
        "flask==3.1.3",
        "flask-cors==6.1.0",
        "moto[sqs]==5.2.8",
        "paho-mqtt==2.2.1",
        "pika==1.5.2",
        "python-qpid-proton==0.40.0",
    ],
};

/// The official client of BlazingMQ.
pub(crate) const BLAZINGMQ: Environment =
    Environment { folder: "blazingmq", packages: &["blazingmq==1.2.2"] };

/// The RabbitMQ of conda-forge. Debian 12 has version 3.10, whose AMQP 1.0 is only a plugin.
const RABBITMQ: &str = "rabbitmq-server=4.2.5";

/// Installs RabbitMQ 4 unless it is installed, and returns the folder of its programs. Returns `None` without micromamba.
pub(crate) fn rabbitmq(ws: &Workspace) -> Result<Option<PathBuf>> {
    if !ws.cmd("micromamba --version").succeeds() {
        return Ok(None);
    }
    let home = ws.target.join("rabbitmq");
    install_once(&home, RABBITMQ, || {
        let create =
            ws.cmd("micromamba create --yes --quiet --override-channels --channel conda-forge --prefix");
        create.arg(&home).arg(RABBITMQ).install(RABBITMQ)
    })?;
    Ok(Some(home.join("bin")))
}

/// Runs `install`, unless it has already put these packages into the folder.
fn install_once(home: &Path, packages: &str, install: impl FnOnce() -> Result<()>) -> Result<()> {
    let marker = home.join("installed");
    if fs::read_to_string(&marker).is_ok_and(|installed| installed == packages) {
        return Ok(());
    }
    install()?;
    fs::write(&marker, packages).with_context(|| format!("cannot write {}", marker.display()))
}

impl Environment {
    /// Returns the folder of the environment.
    fn home(&self, ws: &Workspace) -> PathBuf {
        ws.target.join(self.folder)
    }

    /// Installs the packages, unless these versions are installed.
    pub(crate) fn install(&self, ws: &Workspace) -> Result<()> {
        let home = self.home(ws);
        install_once(&home, &self.packages.join("\n"), || {
            ws.cmd("python3 -m venv").arg(&home).install("Python 3 with its venv module")?;
            let pip = Cmd::program(&home.join("bin/pip")).arg("install").arg("--quiet");
            pip.args(self.packages).install(&self.packages.join(" or "))
        })
    }

    /// Installs the environment, and returns its Python.
    pub(crate) fn python(&self, ws: &Workspace) -> Result<PathBuf> {
        self.install(ws)?;
        Ok(self.home(ws).join("bin/python3"))
    }
}
