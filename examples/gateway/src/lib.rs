//! A gateway from BlazingMQ to Fila.
